// Reads the receipt of 0.13, which stays on a host until its project changes. Its first line is a digest of Docker
// Compose's configuration, or for Podman of the text of the Compose files.

import { parseYamlDocument } from '../../core/yaml.ts';
import { type Script, sh } from '../../script/sh.ts';
import { type Configuration, digestOf } from './configuration.ts';
import { type Container, parseContainers } from './containers.ts';
import { listWatchedFiles, summarizeServices } from './podman.ts';
import { listChangedFiles, type Receipt } from './receipt.ts';
import { type ProjectWithFiles, partSeparator, printReceipt } from './scripts.ts';

/** For such a receipt, prints the files as 0.13 read them. It prints nothing if Compose reads other files. */
export const printFormerInput = (project: ProjectWithFiles): Script => sh`
case $(${printReceipt(project)}) in [0-9a-f]*) ${project.exec.readOnly(sh`(
cd ${project.dir} || exit 0
set -- ${project.files}
if [ $# = 0 ]; then
  if [ "\${COMPOSE_FILE-}" ] || grep -qs '^[^#]*COMPOSE_FILE' .env; then exit 0; fi
  for file in compose.yaml compose.yml docker-compose.yaml docker-compose.yml; do [ ! -f "$file" ] || break; done
  set -- "$file" "\${file%.*}".override.yaml "\${file%.*}".override.yml
fi
! grep -qs '^include:' "$@" || exit 0
printf '%s\n' "$(for file; do [ ! -f "$file" ] || { printf '\035'; cat "$file"; }; done)"
) 2>/dev/null`)}
esac`;

interface FormerOutput {
  readonly receipt: string;
  /** The current hashes of the receipt's files. */
  readonly hashes: string;
  /** The output of `printFormerInput`. */
  readonly input: string;
}

/** Converts the receipt to the current form. Returns undefined if it does not cover all that the project depends on. */
export function parseFormerReceipt(
  { receipt, hashes, input }: FormerOutput,
  configuration: Configuration,
  current: readonly Container[],
): Receipt | undefined {
  const { engine, text, env, digest } = configuration;
  const recordedDigest = /^[0-9a-f]{64}(?=\n)/.exec(receipt)?.[0];
  const isWatched = (path: string): boolean => receipt.includes(`\nfile ${path}\n`);
  const isCovered = engine === 'docker' || (input.trim() !== '' && listWatchedFiles(configuration).every(isWatched));
  if (recordedDigest === undefined || !isCovered) return undefined;

  // A row has a hash in place of the name, and lacks the two fields after the exit code.
  const rows = parseContainers(receipt.replaceAll(/^(?:[^|\n]*\|){6}/gm, '$&||'));
  const containers = current.flatMap(({ id, name }) =>
    rows.filter((row) => row.id === id).map((row) => ({ ...row, name })),
  );
  if (engine === 'docker' && containers.length < rows.length) return undefined;

  const isCurrent =
    [`docker\n${partSeparator}${text}`, `podman\n${input}`].some((each) => digestOf(each, env) === recordedDigest) &&
    listChangedFiles(receipt, hashes).length === 0;
  // A service that is still in the files, but not in the configuration, has an inactive profile.
  const isInFiles = (name: string): boolean =>
    input.split(partSeparator).some((file) => parseYamlDocument(file).hasIn(['services', name]));
  const services = isCurrent
    ? summarizeServices(configuration)
    : containers.map(({ service }) => ({ name: service, digest: '', hasProfiles: isInFiles(service) }));
  return { digest: isCurrent ? digest : '', services, containers, changedFiles: [] };
}
