# Three nodes that find each other through PostgreSQL. docs/operate/production.md says how to create the image and the two secrets.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: iridium
spec:
  replicas: 3
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  selector:
    matchLabels: { app: iridium }
  template:
    metadata:
      labels: { app: iridium }
    spec:
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      securityContext: { runAsNonRoot: true, runAsUser: 1654, fsGroup: 1654 }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: iridium }
      containers:
        - name: iridium
          image: iridium:1.0.0-rc.4
          args: [--daemon-mode, --confinement=required, --tls=/tls, --data-root-dir=/data, --server-bind-host=0.0.0.0, --http-host=0.0.0.0]
          env:
            - name: IRIDIUM_STORE
              valueFrom: { secretKeyRef: { name: iridium-store, key: location } }
            - name: IRIDIUM_NODE_ALIAS
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: IRIDIUM_PUBLIC_HOST
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
          ports:
            - { name: https, containerPort: 9110 }
            - { name: cluster, containerPort: 2254 }
          startupProbe:
            httpGet: { path: /health/live, port: https, scheme: HTTPS }
            periodSeconds: 2
            failureThreshold: 30
          livenessProbe:
            httpGet: { path: /health/live, port: https, scheme: HTTPS }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /health/ready, port: https, scheme: HTTPS }
            periodSeconds: 2
          lifecycle:
            # The Service stops sending requests before the node stops accepting them. This action needs Kubernetes 1.30.
            preStop: { sleep: { seconds: 5 } }
          # Kubernetes has no setting for open files. The node keeps its connections below the container runtime's limit.
          resources:
            requests: { cpu: "1", memory: 2Gi }
            limits: { memory: 2Gi }
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          volumeMounts:
            - { name: tls, mountPath: /tls, readOnly: true }
            - { name: data, mountPath: /data }
      volumes:
        - name: tls
          secret: { secretName: iridium-tls }
        - name: data
          emptyDir: {}
---
apiVersion: v1
kind: Service
metadata:
  name: iridium
spec:
  selector: { app: iridium }
  ports:
    - { name: https, port: 9110, targetPort: https }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: iridium
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: iridium }
