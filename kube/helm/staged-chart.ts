import type { Probe, Writer } from '../../lib/resources/contract.ts';
import type { Download } from '../../lib/resources/downloads.ts';
import { createStagedDir, hasFileProbe, stagedFile, stagedPath } from '../../lib/resources/files/staged-downloads.ts';
import { urlsProbe } from '../../lib/resources/files/url-status.ts';
import { sh } from '../../lib/script/sh.ts';
import { type Chart, urlsOf } from './chart.ts';
import { fetchChart } from './fetch-chart.ts';
import { beginWork, type Operation, runHidden } from './operation.ts';
import { toFailure } from './render.ts';

export const hasHelmProbe: Probe<boolean> = {
  script: sh`command -v helm || :`,
  parse: (out) => out.length > 0,
  assumed: false,
};

interface ChartUse {
  /** The path of the archive that the release's last deployment has kept. */
  readonly kept: string;
  readonly willChange: Download['isPending'];
  readonly start: (host: Writer) => Operation;
}

/** Describes the download of a remote chart with a checksum. Any other chart cannot be cached. */
export function chartDownload(chart: Chart, { kept, willChange, start }: ChartUse): Download | undefined {
  const { source, digest, title } = chart;
  if ('archive' in source || digest === undefined) return undefined;
  const store = async (host: Writer): Promise<void> => {
    const { script, stdin } = fetchChart(source);
    const stage = sh`${beginWork}
${script} && ${createStagedDir} && cp "$work/chart.tgz" ${stagedPath(digest)}`;
    const result = await runHidden(start(host), stage, { what: `download ${title}`, stdin, timeout: 900 });
    if (result.code !== 0) throw toFailure(chart, result).error;
  };
  const isPlainUrl = 'url' in source && (source.username ?? source.ca) === undefined;
  return {
    title,
    isPending: async (read) =>
      (await willChange(read)) &&
      // Only helm can read a repository.
      ('url' in source || (await read(hasHelmProbe))) &&
      !(await read(hasFileProbe(digest, sh`${kept}`))) &&
      !(await read(hasFileProbe(digest))),
    // The release's own `--check` fetches any other chart.
    checkSource: async (read) => (isPlainUrl ? read(urlsProbe(urlsOf(source))) : { status: 'available' }),
    staged: () => stagedFile(title, digest, store),
  };
}
