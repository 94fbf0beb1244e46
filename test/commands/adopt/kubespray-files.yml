# Renders the files that Kubespray gives each host into OUTPUT/HOST.json, by their paths. Run it with --tags render
# --skip-tags always: Kubespray's roles then only contribute their defaults.
- hosts: all
  gather_facts: false
  roles:
    - kubespray_defaults
    - kubernetes/preinstall
    - container-engine/containerd
    - container-engine/crictl
    - container-engine/nerdctl
    - etcd
    - kubernetes/node
    - kubernetes/control-plane
    - kubernetes-apps/ansible
  vars:
    node_templates:
      /etc/systemd/system/containerd.service: container-engine/containerd/templates/containerd.service.j2
      /etc/containerd/config.toml: container-engine/containerd/templates/config.toml.j2
      /etc/crictl.yaml: container-engine/crictl/templates/crictl.yaml.j2
      /etc/nerdctl/nerdctl.toml: container-engine/nerdctl/templates/nerdctl.toml.j2
      /etc/systemd/system/kubelet.service: kubernetes/node/templates/kubelet.service.j2
      /etc/kubernetes/kubelet.env: kubernetes/node/templates/kubelet.env.v1beta1.j2
      /etc/kubernetes/kubelet-config.yaml: kubernetes/node/templates/kubelet-config.v1beta1.yaml.j2
    worker_templates:
      /etc/kubernetes/manifests/nginx-proxy.yml: kubernetes/node/templates/manifests/nginx-proxy.manifest.j2
    etcd_templates:
      /etc/systemd/system/etcd.service: etcd/templates/etcd-host.service.j2
      /etc/etcd.env: etcd/templates/etcd.env.j2
      /etc/ssl/etcd/openssl.conf: etcd/templates/openssl.conf.j2
      /etc/ssl/etcd/make-ssl-etcd.sh: etcd/templates/make-ssl-etcd.sh.j2
    control_plane_templates:
      /etc/kubernetes/kubeadm-config.yaml: kubernetes/control-plane/templates/kubeadm-config.v1beta4.yaml.j2
      /etc/kubernetes/kubescheduler-config.yaml: kubernetes/control-plane/templates/kubescheduler-config.yaml.j2
      /etc/kubernetes/coredns-config.yml: kubernetes-apps/ansible/templates/coredns-config.yml.j2
      /etc/kubernetes/coredns-deployment.yml: kubernetes-apps/ansible/templates/coredns-deployment.yml.j2
    hardened_templates:
      /etc/kubernetes/audit-policy/apiserver-audit-policy.yaml: kubernetes/control-plane/templates/apiserver-audit-policy.yaml.j2
      /etc/kubernetes/admission-controls/admission-controls.yaml: kubernetes/control-plane/templates/admission-controls.yaml.j2
      /etc/kubernetes/ssl/secrets_encryption.yaml: kubernetes/control-plane/templates/secrets_encryption.yaml.j2
    nginx_stat: { stat: { checksum: "0" } }
    is_node: "{{ inventory_hostname in groups.k8s_cluster }}"
    is_control_plane: "{{ inventory_hostname in groups.kube_control_plane }}"
    host_templates: >-
      {{ (etcd_templates if etcd_deployment_type == 'host' else {}) | combine(
           node_templates if is_node else {},
           worker_templates if is_node and not is_control_plane else {},
           control_plane_templates if is_control_plane else {},
           hardened_templates if is_control_plane and kubernetes_audit else {}) }}
  tasks:
    - name: Render the files
      tags: render
      delegate_to: localhost
      ansible.builtin.copy:
        dest: "{{ output }}/{{ inventory_hostname }}.json"
        mode: "0600"
        content: |
          {
          {% for path, source in host_templates.items() %}
            {{ path | to_json }}: {{ lookup('template', playbook_dir ~ '/roles/' ~ source, convert_data=false) | to_json }},
          {% endfor %}
          {% for item in containerd_registries_mirrors if is_node %}
            "/etc/containerd/certs.d/{{ item.prefix }}/hosts.toml": {{ lookup('template', playbook_dir ~ '/roles/container-engine/containerd/templates/hosts.toml.j2', template_vars={'item': item}) | to_json }},
          {% endfor %}
          {% for name, spec in containerd_base_runtime_specs.items() if is_node %}
            "/etc/containerd/{{ name }}": {{ spec | to_json | to_json }},
          {% endfor %}
            "/usr/local/bin/etcd": "#!/bin/sh\necho etcd Version: {{ etcd_version }} # stub"
          }
