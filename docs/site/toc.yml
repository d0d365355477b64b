# The sidebar. It lists every page once. scripts/dev/docs renames README.md to index.md, and generates the folder api.
items:
- name: Overview
  href: ../index.md
- name: Get started
  items:
  - name: Quickstart
    href: ../get-started/quickstart.md
  - name: A tour of the demo
    href: ../get-started/demo.md
  - name: "Tutorial: a shopping cart"
    href: ../get-started/tutorial.md
  - name: "Tutorial: an order on the web"
    href: ../get-started/tutorial-web.md
  - name: Concepts and guarantees
    href: ../get-started/concepts.md
  - name: Compared with other systems
    href: ../get-started/comparison.md
  - name: "Sample: Helpdesk"
    href: ../../src/samples/Helpdesk/README.md
- name: Embed Iridium
  href: ../embed/README.md
  items:
  - name: Host it in .NET
    href: ../embed/hosting.md
  - name: Let scripts call your code
    href: ../embed/host-functions.md
  - name: Publish events
    href: ../embed/events.md
  - name: Ask a hook
    href: ../embed/hooks.md
  - name: Publish from EF Core
    href: ../embed/outbox.md
  - name: Offer recipes
    href: ../embed/recipes.md
  - name: Send events to a URL
    href: ../embed/sending-events-to-a-url.md
  - name: Report failures to customers
    href: ../embed/health-events.md
  - name: Isolate and bill tenants
    href: ../embed/tenants.md
  - name: Grant access and secrets
    href: ../embed/grants.md
  - name: Limit the rate of calls
    href: ../embed/rate-limits.md
  - name: Wait for approvals
    href: ../embed/pending-calls.md
  - name: Call from a web tier
    href: ../embed/client.md
  - name: Test scripts and applications
    href: ../embed/testing.md
  - name: Embed the dashboard
    href: ../embed/embedding-the-dashboard.md
  - name: Run your application
    href: ../embed/running-your-application.md
  - name: Release your application
    href: ../embed/releasing-your-application.md
  - name: Let an assistant propose automations
    href: ../embed/mcp.md
  - name: Use the sandbox alone
    href: ../embed/sandbox.md
- name: Write scripts
  href: ../write-scripts/README.md
  items:
  - name: Write an automation
    href: ../write-scripts/writing-automations.md
  - name: Write a workflow
    href: ../write-scripts/workflows.md
  - name: Call other programs
    href: ../write-scripts/calls.md
  - name: Send HTTP requests
    href: ../write-scripts/http-requests.md
  - name: Receive webhooks
    href: ../write-scripts/webhooks.md
  - name: Hand out links
    href: ../write-scripts/links.md
  - name: Use files and packages
    href: ../write-scripts/files.md
  - name: Let users change a value
    href: ../write-scripts/settings.md
  - name: Change running code
    href: ../write-scripts/changing-running-code.md
  - name: Try a change on last week's events
    href: ../write-scripts/backtests.md
  - name: Deploy script versions
    href: ../write-scripts/deploying-script-versions.md
- name: Operate Iridium
  href: ../operate/README.md
  items:
  - name: Run a cluster
    href: ../operate/production.md
  - name: Review security
    href: ../operate/security.md
  - name: Back up and fail over
    href: ../operate/backups.md
  - name: Use the dashboard
    href: ../operate/dashboard.md
  - name: Find and retry failures
    href: ../operate/finding-and-retrying-failures.md
  - name: Pause a deployment
    href: ../operate/pausing-deployments.md
  - name: Export and import
    href: ../operate/archives.md
  - name: Split tenants
    href: ../operate/splitting-tenants.md
  - name: Upgrade Iridium
    href: ../operate/upgrading-iridium.md
- name: Troubleshooting
  href: ../troubleshooting.md
- name: Reference
  href: ../reference/README.md
  items:
  - name: Glossary
    href: ../reference/glossary.md
  - name: The module iridium
    href: ../reference/iridium-module.md
  - name: The Python language
    href: ../reference/python.md
  - name: The Python library
    href: ../reference/python-library.md
  - name: Checks of a script
    href: ../reference/checks.md
  - name: Command line
    href: ../reference/cli.md
  - name: Shell
    href: ../reference/shell.md
  - name: HTTP API
    href: ../reference/http-api.md
  - name: Configuration
    href: ../reference/configuration.md
  - name: Rules of calls and tasks
    href: ../reference/call-rules.md
  - name: Rules of events and schedules
    href: ../reference/event-rules.md
  - name: Rules of host functions
    href: ../reference/host-function-rules.md
  - name: Rules of deploys
    href: ../reference/deploy-rules.md
  - name: State migration rules
    href: ../reference/state-migration-rules.md
  - name: Limits of a tenant
    href: ../reference/tenant-limits.md
  - name: Statuses, retries and batches
    href: ../reference/statuses-retries-and-batches.md
  - name: Jobs, deletion and retention
    href: ../reference/jobs-deletion-and-retention.md
  - name: Rules of archives
    href: ../reference/archive-rules.md
  - name: Security model
    href: ../reference/security-model.md
  - name: Faults and telemetry
    href: ../reference/faults-and-telemetry.md
  - name: Assembly language
    href: ../reference/assembly.md
  - name: Versioning policy
    href: ../reference/versioning-policy.md
- name: .NET API
  href: ../api/toc.yml
  topicHref: ../reference/dotnet-api.md
- name: About the project
  items:
  - name: Architecture
    href: ../project/architecture.md
  - name: Inside a node
    href: ../project/node.md
  - name: Packages and rules
    href: ../project/packages.md
  - name: Data model
    href: ../project/data-model.md
  - name: Design decisions
    href: ../project/decisions/README.md
    items:
    - name: The language and the VM
      href: ../project/decisions/language.md
    - name: Workers and fairness
      href: ../project/decisions/workers.md
    - name: The cluster
      href: ../project/decisions/cluster.md
    - name: The store
      href: ../project/decisions/store.md
    - name: Calls and links
      href: ../project/decisions/calls.md
    - name: Host calls
      href: ../project/decisions/host-calls.md
    - name: Events and runs
      href: ../project/decisions/events.md
    - name: Retries and batches
      href: ../project/decisions/retries.md
    - name: Deletions
      href: ../project/decisions/deletions.md
    - name: Tools and tests
      href: ../project/decisions/tools.md
  - name: Performance
    href: ../project/performance.md
  - name: Metering
    href: ../project/metering.md
  - name: What tenants share
    href: ../project/shared-resources.md
  - name: The simulator
    href: ../project/simulator.md
  - name: Writing a multi-node spec
    href: ../project/multi-node-specs.md
  - name: Contributing
    href: ../CONTRIBUTING.md
  - name: Changelog
    href: ../CHANGELOG.md
