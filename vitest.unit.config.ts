import { defineConfig } from 'vitest/config';
import { sourcesByName } from './test/support/source-aliases.ts';

// Quick tests that need neither root nor programs beyond Node and a base Linux system. Nothing is installed or built.
// vitest.config.ts runs these files too.
export default defineConfig({
  resolve: { alias: sourcesByName },
  test: {
    include: [
      'test/{fields,lately,secret,stages,suggest,task,turns}.test.ts',
      'test/{cluster,inventory,select}/**/*.test.ts',
      'test/lib/cli/adhoc/exec-flags.test.ts',
      'test/lib/bundle/local-archives.test.ts',
      'test/lib/cli/validate.test.ts',
      'test/docs/{from-kubespray,markdown,vars-page}.test.ts',
      'test/fuzz/{bundle,command-line}.test.ts',
      'test/architecture/{cycles,odd-states,package,removal,role-readmes,settings,vars-table}.test.ts',
      'test/cluster/kubeconfig/merge.test.ts',
      'test/lib/kubernetes/{decide,etcd-members,ports,upgrade}.test.ts',
      'test/lib/report/{canary,exec,failure,html,json,junit,live,lost-hosts,plain,words}.test.ts',
      'test/roles/{artifact,kube-proxy-config}.test.ts',
      'test/roles/{calico/objects,etcd/decide-member,host/plans,kubeadm-leave/decide-leave}.test.ts',
      'test/roles/kubelet/{fields,flags}.test.ts',
      'test/lib/engine/{code-of,depends,flags,journal,many-hosts,prepare,schedule,template}.test.ts',
      'test/lib/secrets/{put-value,sealed-file}.test.ts',
    ],
    // every-rule is too slow for this selection; the others start programs.
    exclude: [
      'test/cluster/{every-rule,status-looks}.test.ts',
      'test/lib/ansible/{import-kubespray,kubespray}.test.ts',
    ],
    isolate: false,
    setupFiles: ['test/support/reset-state.ts'],
    unstubEnvs: true,
    testTimeout: 60_000,
    hookTimeout: 60_000,
  },
});
