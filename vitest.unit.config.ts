import { defineConfig } from 'vitest/config';
import { sourcesByName } from './test/by-name.ts';

// Quick tests that need neither root nor programs beyond Node and a base Linux system. Nothing is installed or built.
// vitest.config.ts runs these files too.
export default defineConfig({
  resolve: { alias: sourcesByName },
  test: {
    include: [
      'test/{fields,lately,secret,stages,suggest,task,turns}.test.ts',
      'test/{cluster,inventory,select}/**/*.test.ts',
      'test/adhoc/exec-flags.test.ts',
      'test/bundle/archives-here.test.ts',
      'test/cli/validate.test.ts',
      'test/docs/{from-kubespray,markdown,vars-page}.test.ts',
      'test/foreign/{bundle,command-line}.test.ts',
      'test/house/{cycles,odd-states,package,removal,role-readmes,settings,vars-table}.test.ts',
      'test/kubeconfig/merge.test.ts',
      'test/kubernetes/{decide,etcd-members,ports,upgrade}.test.ts',
      'test/report/{canary,exec,failure,html,json,junit,live,lost-hosts,plain,words}.test.ts',
      'test/roles/{artifact,kube-proxy-config}.test.ts',
      'test/roles/{calico/objects,etcd/decide-member,host/plans,kubeadm-leave/decide-leave}.test.ts',
      'test/roles/kubelet/{fields,flags}.test.ts',
      'test/run/{code-of,depends,flags,journal,many-hosts,optimizer,prepare,schedule,template}.test.ts',
      'test/secrets/{put-value,sealed-file}.test.ts',
    ],
    // every-rule is too slow for this selection; the others start programs.
    exclude: [
      'test/cluster/{every-rule,status-looks}.test.ts',
      'test/inventory/ansible/{import-kubespray,kubespray}.test.ts',
    ],
    isolate: false,
    setupFiles: ['test/fresh.ts'],
    unstubEnvs: true,
    testTimeout: 60_000,
    hookTimeout: 60_000,
  },
});
