import { parseReport, type Report } from '../../kube/host/report.ts';
import { subnetsScript } from '../../kube/network/subnets.ts';
import { type Probe, sh } from '../../lib/index.ts';

/** The block that role hostname writes to /etc/hosts records the address that each host had in the last run. */
export const runningNetworkProbe: Probe<Report> = {
  script: sh`${subnetsScript}
sed -n '/^# BEGIN cluster (konverge)$/,/^# END cluster (konverge)$/s/^[^#]/host &/p' /etc/hosts 2>/dev/null
exit 0`,
  parse: (out) => parseReport(out.toString('utf8')),
};
