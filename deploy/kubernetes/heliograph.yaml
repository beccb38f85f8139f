# A group of three nodes in one Kubernetes cluster. See docs/how-to/install.md.
apiVersion: v1
kind: Service
metadata:
  name: heliograph
  labels: { app: heliograph }
spec:
  clusterIP: None
  # members find each other before they are ready
  publishNotReadyAddresses: true
  selector: { app: heliograph }
  ports:
    - { name: http, port: 3000 }
    - { name: raft, port: 10008 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: heliograph
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: heliograph } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: heliograph
spec:
  serviceName: heliograph
  replicas: 3
  # a node is ready when it has a quorum, so the others must not wait for it
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: heliograph } }
  template:
    metadata:
      labels: { app: heliograph }
    spec:
      # services named heliograph-… would add variables that the configuration rejects
      enableServiceLinks: false
      # SIGTERM transfers the leadership
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10008
        runAsGroup: 10008
        fsGroup: 10008
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: { matchLabels: { app: heliograph } }
      initContainers:
        # a node sees only its own key and passwords
        - name: configuration
          image: heliograph:0.1.0
          command: [busybox, sh, -c, 'busybox cp -L /secrets/"$NODE"/* /etc/heliograph']
          env:
            - { name: NODE, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: configuration, mountPath: /etc/heliograph }
            - { name: node-0, mountPath: /secrets/heliograph-0, readOnly: true }
            - { name: node-1, mountPath: /secrets/heliograph-1, readOnly: true }
            - { name: node-2, mountPath: /secrets/heliograph-2, readOnly: true }
      containers:
        - name: heliograph
          image: heliograph:0.1.0
          ports:
            - { name: http, containerPort: 3000 }
            - { name: raft, containerPort: 10008 }
          # on a busy worker, a TLS handshake exceeds the default timeout of one second
          startupProbe:
            httpGet: { path: /health/live, port: http, scheme: HTTPS }
            timeoutSeconds: 5
            periodSeconds: 5
            failureThreshold: 120
          readinessProbe:
            httpGet: { path: /health/ready, port: http, scheme: HTTPS }
            timeoutSeconds: 5
            periodSeconds: 5
          livenessProbe:
            httpGet: { path: /health/live, port: http, scheme: HTTPS }
            timeoutSeconds: 5
            periodSeconds: 10
            failureThreshold: 6
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 640Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/heliograph }
            - { name: temporary, mountPath: /tmp }
            - { name: configuration, mountPath: /etc/heliograph, readOnly: true }
      volumes:
        - { name: temporary, emptyDir: {} }
        - { name: configuration, emptyDir: { medium: Memory } }
        - { name: node-0, secret: { secretName: heliograph-0, defaultMode: 0440 } }
        - { name: node-1, secret: { secretName: heliograph-1, defaultMode: 0440 } }
        - { name: node-2, secret: { secretName: heliograph-2, defaultMode: 0440 } }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
