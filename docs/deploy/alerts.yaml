# Example Prometheus alert rules for a scrape job named iridium. Adjust the thresholds to your load.
groups:
  - name: iridium
    rules:
      - alert: IridiumNodeDown
        expr: up{job="iridium"} == 0
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} does not reply. Run iridium doctor on it." }
      - alert: IridiumStoreFailing
        expr: sum by (instance) (rate(iridium_store_transactions_total{error_type!=""}[5m])) > 0
        for: 5m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} cannot write to the store." }
      - alert: IridiumStoreWentBack
        expr: increase(iridium_store_rewinds_total[15m]) > 0
        labels: { severity: critical }
        annotations: { summary: "The store has lost its latest commits. Repeat the deploys, deletions and revocations among them." }
      - alert: IridiumWorkersUnconfined
        expr: iridium_worker_active{iridium_worker_confined="false"} > 0
        labels: { severity: critical }
        annotations: { summary: "The workers of {{ $labels.instance }} are not confined. Run iridium doctor there." }
      - alert: IridiumWorkersFailing
        expr: increase(iridium_worker_failures_total[15m]) > 5
        labels: { severity: warning }
        annotations: { summary: "Workers on {{ $labels.instance }} keep ending. The node's log names their tenants." }
      - alert: IridiumCallsFailing
        expr: |
          sum by (iridium_deployment) (rate(iridium_call_duration_seconds_count{error_type!=""}[5m]))
            / sum by (iridium_deployment) (rate(iridium_call_duration_seconds_count[5m])) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "More than 5% of the calls of {{ $labels.iridium_deployment }} fail." }
      - alert: IridiumCommitsSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(iridium_store_commit_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "Commits on {{ $labels.instance }} are slow. Check the database." }
      - alert: IridiumTimersLate
        expr: histogram_quantile(0.99, sum by (le) (rate(iridium_timer_lateness_seconds_bucket[5m]))) > 5
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "Timers fire more than 5 s late. The cluster may need more nodes." }
      - alert: IridiumEventsPilingUp
        expr: max by (iridium_tenant) (iridium_event_waiting) > 10000
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "Many events of {{ $labels.iridium_tenant }} wait. Run iridium events --waiting." }
      - alert: IridiumEventsLate
        expr: max by (iridium_tenant) (iridium_event_waiting_age_seconds) > 900
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "An event of {{ $labels.iridium_tenant }} has waited for over 15 minutes. Run iridium events --waiting." }
      - alert: IridiumRunsFailed
        expr: max by (iridium_tenant) (iridium_run_failed) > 0
        for: 30m
        labels: { severity: warning }
        annotations: { summary: "Handlers of {{ $labels.iridium_tenant }} have failed. Run iridium runs --status failed." }
      # Timers, sends and background tasks fail without an event.
      - alert: IridiumDeploymentsFailing
        expr: max by (iridium_tenant) (iridium_deployment_failing) > 0 unless max by (iridium_tenant) (iridium_run_failed) > 0
        for: 30m
        labels: { severity: warning }
        annotations: { summary: "Programs of {{ $labels.iridium_tenant }} have open failures. Run iridium ps --status failed." }
      - alert: IridiumTenantsWaitForWorkers
        expr: iridium_worker_waiting > 0
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "Tenants keep waiting for workers on {{ $labels.instance }}. Add memory, cores or nodes, or raise max-workers." }
      - alert: IridiumTenantNearlyFull
        expr: max by (iridium_tenant) (iridium_tenant_stored_share) > 0.8
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.iridium_tenant }} uses over 80% of MaxStoredBytes. When it is full, it cannot publish." }
