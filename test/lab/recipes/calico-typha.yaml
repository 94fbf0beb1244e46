# A manifest for the lab's Calico stub. It has the objects that the calico role edits or waits for, under Calico's names,
# and nothing else. It is not Calico's manifest and does not run Calico's images.
apiVersion: v1
kind: ConfigMap
metadata: { name: calico-config, namespace: kube-system }
data:
  typha_service_name: calico-typha
  calico_backend: bird
  veth_mtu: "0"
  cni_network_config: '{ "plugins": [{ "ipam": { "type": "calico-ipam" } }] }'
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: ippools.crd.projectcalico.org }
spec:
  group: crd.projectcalico.org
  scope: Cluster
  names: { kind: IPPool, plural: ippools }
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: calico-node, namespace: kube-system }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: calico-node }
rules:
  - { apiGroups: [""], resources: [nodes], verbs: [list] }
  - { apiGroups: [""], resources: [pods/status], verbs: [patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: calico-node }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: calico-node }
subjects:
  - { kind: ServiceAccount, name: calico-node, namespace: kube-system }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: calico-node, namespace: kube-system, labels: { k8s-app: calico-node } }
spec:
  selector: { matchLabels: { k8s-app: calico-node } }
  template:
    metadata: { labels: { k8s-app: calico-node } }
    spec:
      serviceAccountName: calico-node
      priorityClassName: system-node-critical
      hostNetwork: true
      terminationGracePeriodSeconds: 0
      tolerations: [{ operator: Exists }]
      volumes:
        - { name: cni-config, hostPath: { path: /etc/cni/net.d } }
        - { name: cni-programs, hostPath: { path: /opt/cni/bin } }
        - { name: cni-state, hostPath: { path: /var/lib/cni, type: DirectoryOrCreate } }
        - { name: state, hostPath: { path: /var/lib/calico, type: DirectoryOrCreate } }
        - { name: run, hostPath: { path: /run/calico, type: DirectoryOrCreate } }
        - { name: node-agent, hostPath: { path: /run/nodeagent, type: DirectoryOrCreate } }
      initContainers:
        - name: install-cni
          image: quay.io/calico/cni:v3.31.7
          env:
            - { name: KUBERNETES_NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
          volumeMounts:
            - { name: cni-config, mountPath: /host/etc/cni/net.d }
            - { name: cni-programs, mountPath: /host/opt/cni/bin }
      containers:
        - name: calico-node
          image: quay.io/calico/node:v3.31.7
          securityContext: { privileged: true }
          env:
            - { name: NODENAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
            - name: CALICO_NETWORKING_BACKEND
              valueFrom: { configMapKeyRef: { name: calico-config, key: calico_backend } }
          volumeMounts:
            - { name: cni-state, mountPath: /host/var/lib/cni, readOnly: true }
            - { name: state, mountPath: /var/lib/calico }
            - { name: run, mountPath: /run/calico, mountPropagation: Bidirectional }
            - { name: node-agent, mountPath: /run/nodeagent }
          livenessProbe:
            exec: { command: [/bin/calico-node, -felix-live, -bird-live] }
            periodSeconds: 60
            timeoutSeconds: 10
          readinessProbe:
            exec: { command: [/bin/calico-node, -felix-ready, -bird-ready] }
            timeoutSeconds: 10
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: calico-typha, namespace: kube-system, labels: { k8s-app: calico-typha } }
spec:
  replicas: 1
  selector: { matchLabels: { k8s-app: calico-typha } }
  strategy: { rollingUpdate: { maxUnavailable: 1 } }
  template:
    metadata: { labels: { k8s-app: calico-typha } }
    spec:
      priorityClassName: system-cluster-critical
      hostNetwork: true
      tolerations: [{ operator: Exists }]
      containers:
        - name: calico-typha
          image: quay.io/calico/typha:v3.31.7
          ports: [{ containerPort: 5473 }]
          readinessProbe:
            httpGet: { host: 127.0.0.1, port: 9098 }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: calico-kube-controllers, namespace: kube-system, labels: { k8s-app: calico-kube-controllers } }
spec:
  replicas: 1
  selector: { matchLabels: { k8s-app: calico-kube-controllers } }
  template:
    metadata: { labels: { k8s-app: calico-kube-controllers } }
    spec:
      serviceAccountName: calico-node
      priorityClassName: system-cluster-critical
      tolerations: [{ key: node-role.kubernetes.io/control-plane, effect: NoSchedule }]
      containers:
        - name: calico-kube-controllers
          image: quay.io/calico/kube-controllers:v3.31.7
          readinessProbe:
            exec: { command: [/usr/bin/check-status, -r] }
            timeoutSeconds: 10
