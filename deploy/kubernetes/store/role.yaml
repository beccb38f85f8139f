# What a Kubernetes store needs in the namespace of its Services (docs/how-to/stores/kubernetes.md):
#
#   kubectl --namespace databases apply --filename role.yaml
#
# Heliograph deletes nothing. RBAC cannot limit these verbs to the objects that it has created, so use a namespace of their own.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: heliograph-store
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: heliograph-store
rules:
  - apiGroups: [""]
    resources: [services]
    verbs: [get, list, watch, create, update]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [get, list, watch, create, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: heliograph-store
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: heliograph-store
subjects:
  - kind: ServiceAccount
    name: heliograph-store
