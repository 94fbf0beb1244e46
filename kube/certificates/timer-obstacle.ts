// Finds out why a control-plane node gets no renewal timer by default. The role and `status` share this.

import { type Probe, sh } from '../../lib/index.ts';
import { sections, withQuery } from '../../lib/internal.ts';
import { describeStaticPod, otherStaticPodsProbe } from '../control-plane/other-static-pods.ts';
import { caFile, pkiDir } from '../paths.ts';
import { authorityPaths } from './authorities.ts';
import { mountsCredentials } from './other-consumers.ts';
import { kubesprayRenewalTimer } from './timer.ts';

export type TimerObstacle =
  | { readonly kind: 'other-timer' }
  | { readonly kind: 'no-openssl' }
  | { readonly kind: 'missing-key'; readonly path: string }
  | { readonly kind: 'other-consumer'; readonly pod: string };

const authorities = Object.values(authorityPaths).map((path) => `${pkiDir}/${path}`);

function parseObstacles(output: (section: 'timer' | 'keys' | 'pods' | 'openssl') => string): readonly TimerObstacle[] {
  if (output('timer') !== '') return [{ kind: 'other-timer' }];
  const [path = ''] = output('keys').split('\n');
  if (path !== '') return [{ kind: 'missing-key', path }];
  const consumers = otherStaticPodsProbe
    .parse(Buffer.from(output('pods')))
    .filter(mountsCredentials)
    .map((pod): TimerObstacle => ({ kind: 'other-consumer', pod: describeStaticPod(pod) }));
  return consumers.length > 0 || output('openssl') === '' ? consumers : [{ kind: 'no-openssl' }];
}

const scripts = {
  timer: sh`[ ! -e ${kubesprayRenewalTimer} ] || echo enabled`,
  keys: sh`for ca in ${authorities}; do [ ! -f "$ca.crt" ] || [ -s "$ca.key" ] || echo "$ca.key"; done`,
  openssl: sh`[ ! -f ${caFile} ] || command -v openssl >/dev/null || echo missing`,
  pods: otherStaticPodsProbe.script,
};

/** A host that has not joined yet has no obstacle, so a dry run lists its timer. */
export const timerObstaclesProbe: Probe<readonly TimerObstacle[]> = withQuery(
  { kind: 'fixed', output: '' },
  { ...sections('renewal-obstacles', scripts, parseObstacles), assumed: [] },
);
