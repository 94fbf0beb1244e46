apiVersion: v1
kind: ServiceAccount
metadata: { name: stub-network }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: stub-network }
rules:
  - { apiGroups: [""], resources: [nodes], verbs: [list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: stub-network }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: stub-network }
subjects:
  - { kind: ServiceAccount, name: stub-network, namespace: "{{ .Release.Namespace }}" }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: stub-network }
spec:
  selector: { matchLabels: { app: stub-network } }
  template:
    metadata: { labels: { app: stub-network } }
    spec:
      serviceAccountName: stub-network
      hostNetwork: true
      terminationGracePeriodSeconds: 0
      tolerations: [{ operator: Exists }]
      volumes:
        - { name: cni-config, hostPath: { path: /etc/cni/net.d } }
        - { name: cni-programs, hostPath: { path: /opt/cni/bin } }
      initContainers:
        - name: install-cni
          image: "{{ .Values.registry }}/cni:v3.31.7"
          env:
            - { name: KUBERNETES_NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
          volumeMounts:
            - { name: cni-config, mountPath: /host/etc/cni/net.d }
            - { name: cni-programs, mountPath: /host/opt/cni/bin }
      containers:
        - name: node
          image: "{{ .Values.registry }}/node:v3.31.7"
          securityContext: { privileged: true }
          env:
            - { name: NODENAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
