import { defineConfig } from 'vitest/config';
import { sourceAliases } from './test/support/source-aliases.ts';

// Quick tests that need neither root nor programs beyond Node and a base Linux system. Nothing is installed or built.
// vitest.config.ts runs these files too.
export default defineConfig({
  resolve: { alias: sourceAliases },
  test: {
    include: [
      'test/{architecture,cluster,scripts}/**/*.test.ts',
      'test/lib/{ansible,core,inventory,schema,select,testing}/**/*.test.ts',
      'test/docs/markdown.test.ts',
      'test/fuzz/{bundle,lock,command-line,secret-options}.test.ts',
      'test/lib/bundle/{local-archives,workload-images}.test.ts',
      'test/lib/cli/{adhoc/exec-flags,parse-flags,validate}.test.ts',
      'test/lib/engine/{many-hosts,prepare,schedule}.test.ts',
      'test/lib/kubernetes/{decide-join,etcd-members,ports,upgrade}.test.ts',
      'test/lib/play/{source-for,template}.test.ts',
      'test/lib/report/{canary,exec,failed-hosts,failure,format,html,json,junit,live,plain}.test.ts',
      'test/lib/resources/helm/{compare,options}.test.ts',
      'test/lib/secrets/{encrypted-file,put-value}.test.ts',
      'test/lib/state/{code-fingerprint,journal}.test.ts',
      'test/roles/{calico/objects,etcd/decide-member,host/plans,kubeadm-leave/decide-leave}.test.ts',
      'test/{docs/cluster-shapes,lib/cli/init-cluster,roles/node-metadata/role}.test.ts',
      'test/roles/{kube-proxy-config,kubelet-config}.test.ts',
      'test/roles/secrets-encryption/plan.test.ts',
      'test/{fuzz/corefile,roles/coredns/*,roles/kube-proxy-removal,roles/plugin-preflight}.test.ts',
    ],
    // every-var is too slow for this selection; the others start programs.
    exclude: [
      'test/cluster/{kubeconfig/command,schema/every-var,status/probes}.test.ts',
      'test/lib/ansible/{import-kubespray,kubespray}.test.ts',
    ],
    isolate: false,
    setupFiles: ['test/support/reset-state.ts'],
    unstubEnvs: true,
    testTimeout: 60_000,
    hookTimeout: 60_000,
  },
});
