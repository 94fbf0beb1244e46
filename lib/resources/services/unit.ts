import { badInput, commandFailed, refused } from '../../core/errors.ts';
import { type Script, sh } from '../../script/sh.ts';
import type { Change, Probe, Resource, Writer } from '../contract.ts';
import { file } from '../files/file.ts';
import type { FileState } from '../files/file-state.ts';
import { applyFile, evidenceOf, probeWithFile } from '../files/with-file.ts';

export interface UnitOptions {
  readonly content: string;
  /** `limits`: written to NAME.d/limits.conf instead of being the unit itself */
  readonly dropIn?: string;
}

export interface UnitState {
  readonly file: FileState;
  /** LoadState of systemctl(1) */
  readonly load: string;
  /** systemd has an older version of the unit or of its drop-ins in memory */
  readonly outdated: boolean;
  /** somebody has masked it: a link to /dev/null, or an empty file, where the unit would be (systemctl(1), mask) */
  readonly masked: boolean;
}

/**
 * Afterwards /etc/systemd/system/NAME (or the drop-in) has this content and systemd has loaded it: systemd.unit(5).
 * A mask is taken off, as nothing of a masked unit is ever loaded. Nothing is started or restarted: that is `service(NAME, { restartOn: [unit] })`.
 */
export function unit(name: string, { content, dropIn }: UnitOptions): Resource<UnitState> {
  checkName(name, dropIn);
  const folder = '/etc/systemd/system';
  const path = dropIn === undefined ? `${folder}/${name}` : `${folder}/${name}.d/${dropIn}.conf`;
  const itself = file(path, { content });
  // The mask lies where the unit itself belongs: without it there is nothing.
  const fileBelow = ({ file: found, masked }: UnitState): FileState =>
    masked && dropIn === undefined ? { type: 'absent' } : found;
  return {
    kind: 'unit',
    id: dropIn === undefined ? name : `${name}.d/${dropIn}.conf`,
    probe: unitProbe(name, itself),
    diff(state, seen) {
      const ofFile = itself.diff(fileBelow(state), seen);
      if (state.masked) return [{ path: 'masked', from: 'yes', to: 'no' }, ...ofFile];
      return [...ofFile, ...loading(ofFile, state, dropIn)];
    },
    async apply(host, state, seen) {
      if (state.masked) await host.run(unmask(name), { what: `systemctl unmask ${name}` });
      await applyFile(host, itself, fileBelow(state), seen);
      await makeKnown(host, name, path, dropIn === undefined && state.load === 'not-found');
    },
    ...evidenceOf(itself),
  };
}

function checkName(name: string, dropIn: string | undefined): void {
  const types = 'service|socket|timer|mount|automount|path|slice|target|swap';
  if (!new RegExp(`^[A-Za-z0-9][A-Za-z0-9:_.@\\\\-]*\\.(${types})$`).test(name)) {
    throw badInput(`not the full name of a systemd unit: ${name}`, { fix: 'write it as in containerd.service' });
  }
  if (dropIn !== undefined && !/^[A-Za-z0-9][A-Za-z0-9_.-]*$/.test(dropIn)) {
    throw badInput(`not the name of a drop-in: ${dropIn}`, { fix: 'write it as in limits, without .conf' });
  }
}

function unitProbe(name: string, itself: Resource<FileState>): Probe<UnitState> {
  const places = ['/etc', '/run'].map((folder) => `${folder}/systemd/system/${name}`);
  const question = sh`
for each in ${places}; do if [ -e "$each" ] && [ ! -s "$each" ]; then echo masked; fi; done
systemctl show -p LoadState,NeedDaemonReload -- ${name}`;
  const probe = probeWithFile(itself, question);
  return {
    script: probe.script,
    parse(out) {
      const { file: state, more } = probe.parse(out);
      const load = more.find((line) => line.startsWith('LoadState='))?.slice('LoadState='.length) ?? '';
      return { file: state, load, outdated: more.includes('NeedDaemonReload=yes'), masked: more.includes('masked') };
    },
  };
}

/** A reload that is owed although the file is right: an interrupted run, or an edit by hand. */
function loading(ofFile: readonly Change[], state: UnitState, dropIn: string | undefined): readonly Change[] {
  const unknown = dropIn === undefined && state.load === 'not-found';
  const masked = state.load === 'masked';
  if (ofFile.length > 0 || !(state.outdated || unknown || masked)) return [];
  const from = unknown ? 'not known to systemd' : masked ? 'masked' : 'an older version';
  return [{ path: 'loaded', from, to: 'current' }];
}

/** A unit that is new to systemd is read when it is first asked for: a reload would run all generators and read all units. */
async function makeKnown(host: Writer, name: string, path: string, isNew: boolean): Promise<void> {
  const isRead = isNew ? sh`[ "$(systemctl show --value -p LoadState -- ${name})" = loaded ]` : sh`false`;
  const script = sh`${isRead} || { systemctl daemon-reload && systemctl show -p LoadState,LoadError -- ${name}; }`;
  const said = (await host.run(script, { what: 'systemctl daemon-reload' })).stdout.toString();
  if (/^LoadState=masked$/m.test(said)) throw maskedByPackage(name);
  if (!/^LoadState=(bad-setting|error)$/m.test(said)) return;
  throw commandFailed(`systemd cannot load ${name}`, {
    said: said.trim(),
    fix: `correct ${path}; systemd-analyze verify ${name} on the host names the line`,
    touched: true,
  });
}

/** Takes off a mask that lasts and one until the next boot; each alone leaves the other one. */
export const unmask = (name: string): Script =>
  sh`systemctl unmask --runtime -- ${name} && systemctl unmask -- ${name}`;

const maskedByPackage = (name: string): Error =>
  refused(`${name} is masked by the package that brings it`, {
    fix: `that package wants another unit to be used (systemctl cat ${name} on the host): name that one`,
    touched: true,
  });
