# Creates the group on the disk of heliograph-0, once, before the StatefulSet starts. See docs/how-to/install.md.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  # the StatefulSet takes over the claim with this name
  name: data-heliograph-0
  labels: { app: heliograph }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 1Gi } }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: heliograph-bootstrap
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10008
        runAsGroup: 10008
        fsGroup: 10008
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: bootstrap
          image: heliograph:0.1.0
          args: [bootstrap, --config, /etc/heliograph/heliograph.yaml]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/heliograph }
            - { name: temporary, mountPath: /tmp }
            - { name: configuration, mountPath: /etc/heliograph, readOnly: true }
      volumes:
        - name: data
          persistentVolumeClaim: { claimName: data-heliograph-0 }
        - name: temporary
          emptyDir: {}
        - name: configuration
          secret: { secretName: heliograph-0, defaultMode: 0440 }
