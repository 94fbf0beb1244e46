// What `unit` and `service` share in a batch of writes.

import { type Script, sh } from '../../script/sh.ts';
import { allOf } from '../batched-write.ts';

/** A batch runs it once, because its text is the same for all commands. */
export const daemonReload: Script = sh`systemctl daemon-reload`;

/** The commands whose change takes effect with the reload. A start must not precede that, because it may start any unit. */
export const reloadGroup = 'systemd reload';
/** The commands that start a unit. They are watched together. */
export const startGroup = 'systemd start';

/** Exits 0 if the unit's properties have these values. */
export const hasProperties = (unit: string, properties: Readonly<Record<string, string>>): Script =>
  allOf(
    sh`shown=$(systemctl show -p ${Object.keys(properties).join()} -- ${unit})`,
    ...Object.entries(properties).map(
      ([key, value]) => sh`case $shown${'\n'} in *${`${key}=${value}\n`}*) ;; *) false ;; esac`,
    ),
  );
