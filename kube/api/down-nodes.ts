import { type Probe, sh } from '../../lib/index.ts';
import { kubectl } from '../addons/record.ts';

const template =
  'jsonpath={range .items[*]}{.metadata.name} {.status.conditions[?(@.type=="Ready")].status}{"\\n"}{end}';

/**
 * Lists the Nodes whose kubelet has stopped reporting, for which the node controller sets Ready to Unknown. Lists none
 * if the API does not answer.
 * @see https://kubernetes.io/docs/reference/node/node-status/#condition
 */
export const downNodesProbe: Probe<readonly string[]> = {
  script: sh`${kubectl} --request-timeout 15s get nodes -o ${template} | sed -n 's/ Unknown$//p'`,
  parse: (out) => out.toString('utf8').split('\n').filter(Boolean),
  assumed: [],
};
