import { renewalProgram, renewalTimer } from '../../../kube/certificates/timer.ts';
import type { TimerObstacle } from '../../../kube/certificates/timer-obstacle.ts';
import { kubeletServingFile } from '../../../kube/paths.ts';
import { type Script, sh } from '../../../lib/index.ts';
import { formatCount } from '../../../lib/internal.ts';
import { type Expiry, firstToExpire } from '../../../roles/verify/internal.ts';
import { createFinding, type Finding } from '../../core/status.ts';
import { type ClusterHost, isControlPlane, isEtcdMember } from '../../core/topology.ts';

/** The certificate renewal timer of a control-plane node or an etcd host. */
export interface Renewal {
  readonly active: boolean;
  /** Whether its last run failed. */
  readonly failed: boolean;
  /** The ISO time of its next run. Absent during a run. */
  readonly next?: string;
}

/** Prints `renewal TIMER_STATE SERVICE_STATE [NEXT_EPOCH]` if the host has the timer. */
export const printRenewal: Script = sh`if [ -e ${renewalProgram} ]; then
  next=$(TZ=UTC systemctl show --value -p NextElapseUSecRealtime ${`${renewalTimer}.timer`})
  printf 'renewal '; echo $(systemctl is-active ${`${renewalTimer}.timer`} ${`${renewalTimer}.service`}) $([ -z "$next" ] || date -d "$next" +%s)
fi 2>/dev/null`;

export function parseRenewal(line: string | undefined): Renewal | undefined {
  if (line === undefined) return undefined;
  const [timer, service, epoch = ''] = line.split(' ');
  const next = /^\d{1,12}$/.test(epoch) && { next: new Date(Number(epoch) * 1000).toISOString() };
  return { active: timer === 'active', failed: service === 'failed', ...next };
}

const warn = (message: string, fix: string): readonly Finding[] => [
  createFinding('warning', 'certificate', message, { fix }),
];

const renewYourself = 'run npx konverge renew before they expire, and set certificates.schedule: never';

function obstacleFindings(obstacle: TimerObstacle): readonly Finding[] {
  const prefix = 'no timer renews the certificates';
  if (obstacle.kind === 'other-timer') return [];
  if (obstacle.kind === 'no-openssl')
    return warn(`${prefix}, because openssl is missing`, 'run npx konverge site; with a bundle, install openssl first');
  return obstacle.kind === 'other-consumer'
    ? warn(`${prefix}, because it cannot restart the ${obstacle.pod}, which uses them`, renewYourself)
    : warn(
        `${prefix}, because ${obstacle.path} is missing`,
        'renew them with your CA, and set certificates.schedule: never',
      );
}

/** What a host has, and should have, to renew its certificates. */
export interface RenewalState {
  readonly renewal?: Renewal | undefined;
  /** Read only on a control-plane node without a schedule. */
  readonly timerObstacles?: readonly TimerObstacle[] | undefined;
  readonly schedule: string | undefined;
}

/** `daysLeft` is the time from `at` until the first certificate of the host expires. */
export function renewalFindings(
  { renewal, timerObstacles = [], schedule }: RenewalState,
  host: ClusterHost,
  daysLeft: number | undefined,
  at: Date,
): readonly Finding[] {
  if (schedule === 'never' || !(isControlPlane(host) || isEtcdMember(host))) return [];
  if (timerObstacles.length > 0) return timerObstacles.flatMap(obstacleFindings);
  if (renewal?.active !== true) return warn('the certificate renewal timer is not running', 'npx konverge site');
  if (renewal.failed) return warn('the last scheduled certificate renewal failed', `journalctl -u ${renewalTimer}`);
  return (Date.parse(renewal.next ?? '') - at.getTime()) / 86_400_000 > (daysLeft ?? Number.POSITIVE_INFINITY)
    ? warn(
        'a certificate expires before the next scheduled renewal',
        'run npx konverge renew, and use a more frequent certificates.schedule',
      )
    : [];
}

const isAuthority = ({ path }: Expiry): boolean => path.endsWith('ca.crt');
const isKubeletServing = ({ path }: Expiry): boolean => path === kubeletServingFile;

/** Reports the first certificate to expire of each kind. The kinds differ in how they are renewed, and in how long that takes. */
export function expiryFindings(all: readonly Expiry[], host: ClusterHost, at: Date): readonly Finding[] {
  const days = host.vars.status.certificateDays;
  const kinds = [
    {
      list: all.filter((each) => !isAuthority(each) && !isKubeletServing(each)),
      warnBelow: days,
      failBelow: 7,
      fix: 'npx konverge renew',
    },
    {
      list: all.filter(isAuthority),
      warnBelow: isControlPlane(host) ? Math.max(days, 365) : days,
      failBelow: 7,
      fix: 'npx konverge rotate-ca',
    },
    // A kubelet has asked for a new one by then, and nobody has approved the request.
    {
      list: all.filter(isKubeletServing),
      warnBelow: days,
      failBelow: 30,
      fix: 'npx konverge site --tags kubelet-serving',
    },
  ];
  return kinds.flatMap(({ list, warnBelow, failBelow, fix }) => {
    const first = firstToExpire(list, at);
    if (first === undefined || first.days >= warnBelow) return [];
    const message = `${first.path} ${first.days < 0 ? 'has expired' : `expires in ${formatCount(first.days, 'day')}`}`;
    return createFinding(first.days < failBelow ? 'error' : 'warning', 'certificate', message, { fix });
  });
}
