// Compares konverge with Kubespray: an installation and a second run, on the same three hosts. It wipes the hosts, and
// leaves Kubespray's cluster running. See "Kubespray" in test/lab/README.md.
import { installCalicoStub } from '../e2e/calico-stub.ts';
import { changed, lab, labInventory, type SiteRun, site } from '../e2e/site.ts';
import { hasDefaultPrograms, kubesprayCheckout, prepareKubespray, runKubespray } from '../faults/kubespray-cluster.ts';
import { kubernetes, versionArgs } from '../lab/layout.ts';
import { hostsOf } from '../lab/shape.ts';

if (kubesprayCheckout === undefined) throw new Error('set KONVERGE_KUBESPRAY to a checkout of Kubespray');

const groups = { controlPlane: ['xn01'], workers: ['xn02', 'xn03'] } as const;
process.env['LAB_SHAPE'] = JSON.stringify(groups);

function runSite(): SiteRun {
  const run = site(...labInventory('shape'), ...versionArgs(kubernetes.previousPatch));
  if (run.code !== 0) throw new Error(`site failed: ${run.stderr}${JSON.stringify(run.failures)}`);
  console.log(`konverge: ${run.seconds.toFixed(1)} s, ${changed(run).length} changes`);
  return run;
}

const row = ({ seconds }: SiteRun, kubespray: number) => ({
  'konverge (s)': Number(seconds.toFixed(1)),
  'Kubespray (s)': Number(kubespray.toFixed(1)),
  ratio: Number((kubespray / seconds).toFixed(1)),
});

lab('reset', ...hostsOf(groups));
const [first, second] = [runSite(), runSite()];

// Kubespray's time excludes installing Python and the network plugin, and the wait for Ready nodes.
await prepareKubespray(groups);
const installation = row(first, await runKubespray());
console.log(installation);
if (!hasDefaultPrograms) await installCalicoStub(groups.controlPlane[0]);
console.table({ installation, 'second run': row(second, await runKubespray()) });
