import type { Programs } from '../program.ts';

const adminConf = '    certificate-authority-data: Y2E=\n- name: kubernetes-admin\n    client-key-data: a2V5\n';

export const roleVars: Programs = {
  'roleVars: a second use of kubeconfig, with other users': {
    since: 'f414ecc6',
    files: { '/etc/kubernetes/admin.conf': adminConf },
    setup: 'useradd -m ops',
    async role({ host, use }) {
      // These take long to load, and no other program needs them.
      const [cluster, { kubeconfig }] = await Promise.all([import('konverge/cluster'), import('konverge/roles')]);
      const build = cluster.roleVars(() => ({ hosts: [] })).kubeconfig;
      const vars = { kubeadm: {}, kubeconfig: { users: ['app'], controlPlaneGroup: 'local' } };
      await use(kubeconfig(build({ ...host, vars })));
      await use(kubeconfig({ ...build({ ...host, vars }), users: ['ops'] }));
    },
    inspect: 'ls /srv/home/*/.kube/config',
  },
};
