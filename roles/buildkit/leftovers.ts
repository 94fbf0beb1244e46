// A disabled BuildKit stays installed, but keeps no proxy password that was removed from the vars.

import { proxyEnvironment } from '../../kube/containerd/proxy.ts';
import { type UndoDropped, undoesUnrecorded, unrecordedFix, unrecordedNoteId } from '../../kube/host/leftovers.ts';
import { type AnyResource, absent, type Context, edit, type Probe, service, sh } from '../../lib/index.ts';
import { rollbackDir, sections, undoRecord, withQuery } from '../../lib/internal.ts';
import { proxyFile, unitName, unitPath } from './paths.ts';
import type { BuildkitVars } from './vars.ts';

const record = undoRecord('buildkit');
const entries = [{ type: 'file', name: proxyFile }];

const proxyFileRecorded = (): AnyResource => record.add(entries);
const proxyFileForgotten = (): AnyResource => record.drop(entries);

/** The copies of an interrupted run, which may include the proxy's file. */
const copies = rollbackDir(unitName);

const installationProbe: Probe<Readonly<Record<'hasUnit' | 'hasProxyFile' | 'hasCopies', boolean>>> = withQuery(
  { kind: 'fixed', output: '' },
  {
    ...sections(
      'buildkit-installation',
      {
        unit: sh`if [ -f ${unitPath} ] && grep -q 'by konverge' ${unitPath}; then echo yes; fi`,
        proxy: sh`[ ! -e ${proxyFile} ] || echo yes`,
        copies: sh`[ ! -d ${copies} ] || echo yes`,
      },
      (output) => ({
        hasUnit: output('unit') !== '',
        hasProxyFile: output('proxy') !== '',
        hasCopies: output('copies') !== '',
      }),
    ),
    assumed: { hasUnit: false, hasProxyFile: false, hasCopies: false },
  },
);

const removal = `systemctl disable --now buildkit && rm -f ${unitPath} ${proxyFile} /etc/buildkit/buildkitd.toml /usr/local/bin/buildkitd /usr/local/bin/buildctl`;

/** Stops the service or notes that it still runs, and removes a leftover proxy password. */
async function removeLeftovers(context: Context, { proxy, stop }: BuildkitVars, scope: UndoDropped): Promise<void> {
  const { ensure, note, read } = context;
  const [recorded, { hasUnit, hasProxyFile, hasCopies }] = await Promise.all([
    record.read(context),
    read(installationProbe),
  ]);
  if (hasUnit && stop !== true) {
    note(
      `buildkit.enabled is not set, but buildkit.service keeps its last settings; set it to false to stop the service, or to remove it, run \`${removal}\``,
      {
        id: 'buildkit-kept',
      },
    );
  }

  if (hasCopies) await ensure(absent(copies, { recursive: true }));
  if (!hasProxyFile) return;
  if (!undoesUnrecorded(context, scope) && recorded.length === 0) {
    note(`${proxyFile} may have a password that was removed from the vars; ${unrecordedFix}`, { id: unrecordedNoteId });
    return;
  }

  const { files } = proxyEnvironment(proxy, proxyFile);
  const restartOn = files.length > 0 ? files : [unitWithoutProxyFile()];
  await ensure(
    hasUnit && [restartOn, stop !== true && service(unitName, { running: 'any', restartOn })],
    (files.length === 0 || !hasUnit) && [absent(proxyFile), proxyFileForgotten()],
  );
}

/** systemd does not start a unit whose EnvironmentFile is missing. */
const unitWithoutProxyFile = (): AnyResource =>
  edit(unitPath, {
    name: 'no proxy password',
    each: (line) => (line === `EnvironmentFile=${proxyFile}` ? undefined : line),
  });

/** Without `stop` and `undoDropped`, a disabled role does not look at the host. */
export async function removeLeftoversIfAsked(context: Context, vars: BuildkitVars): Promise<void> {
  if (vars.stop === true && (await context.read(installationProbe)).hasUnit)
    await context.ensure(service(unitName, { enabled: false, running: false }));
  if (vars.undoDropped !== undefined) await removeLeftovers(context, vars, vars.undoDropped);
}

/** The updates of the host's record, which go before and after the change of the proxy's file. */
type RecordUpdates = Readonly<Record<'before' | 'after', readonly AnyResource[]>>;

/** Only `undoDropped` records the proxy's file. Its entry is dropped last, because a rollback may restore the file. */
export function proxyRecordUpdates({ undoDropped }: BuildkitVars, usesProxyFile: boolean): RecordUpdates {
  if (undoDropped === undefined) return { before: [], after: [] };
  return usesProxyFile ? { before: [proxyFileRecorded()], after: [] } : { before: [], after: [proxyFileForgotten()] };
}
