// The scripts for a Compose project. Docker Compose and podman-compose give their containers the same labels.

import { type Script, sh } from '../../script/sh.ts';
import { rootStateDir, statePath } from '../../script/state-dir.ts';
import type { Execution } from '../exec-options.ts';

export interface Project {
  readonly name: string;
  readonly engine: 'docker' | 'podman' | undefined;
  readonly user: string | undefined;
  readonly exec: Execution;
}

export interface ProjectFiles {
  readonly dir: string;
  /** Absolute paths. Empty for the default file. */
  readonly files: readonly string[];
}

/** The files that Compose looks for, in its order. */
const defaultFiles: readonly string[] = ['compose.yaml', 'compose.yml', 'docker-compose.yaml', 'docker-compose.yml'];

/** Starts each document in the output of `printConfiguration`. */
export const documentSeparator = '\x1d';

/** Sets `$engine`, or ends the script with `otherwise`. */
const selectEngine = ({ engine }: Project, otherwise: Script): Script => sh`
for engine in ${engine === undefined ? ['docker', 'podman'] : [engine]} ''; do command -v "$engine" >/dev/null && break; done
[ "$engine" ] || ${otherwise}`;

/** Enters the directory, sets the arguments to the project's files, and defines `compose`. It needs `$engine`. */
const defineCompose = ({ name }: Project, { dir, files }: ProjectFiles, otherwise: Script): Script => sh`
cd ${dir} || ${otherwise}
set -- ${files}
[ $# -gt 0 ] || for file in ${defaultFiles}; do
  [ -f "$file" ] || continue
  set -- "$file"
  for override in "\${file%.*}".override.yaml "\${file%.*}".override.yml; do [ ! -f "$override" ] || set -- "$@" "$override"; done
  break
done
[ $# -gt 0 ] || { printf 'no compose.yaml in %s\n' "$PWD" >&2; ${otherwise}; }
COMPOSE_FILE=$(IFS=:; printf %s "$*"); export COMPOSE_FILE
compose() {
  if [ "$engine" = podman ]; then podman-compose --project-name ${name} "$@"
  elif docker compose version >/dev/null 2>&1; then docker compose --project-name ${name} "$@"
  else docker-compose --project-name ${name} "$@"; fi
}`;

/**
 * Docker Compose prints the configuration with its variables and `env_file`s resolved. podman-compose 1.0 has no such
 * command, so its files stand for it. Prints nothing if the configuration is missing or invalid.
 */
export const printConfiguration = (project: Project, files: ProjectFiles): Script =>
  project.exec.readOnly(sh`(
${selectEngine(project, sh`exit 0`)}
${defineCompose(project, files, sh`exit 0`)}
if [ "$engine" = podman ]; then
  configuration=$(for file; do printf '\035'; cat "$file" || exit; done) || exit 0
else
  configuration=$(printf '\035'; compose config) || exit 0
fi
printf '%s\n%s\n' "$engine" "$configuration"
) 2>/dev/null`);

const filterOf = ({ name }: Project): string => `label=com.docker.compose.project=${name}`;

const containerFormat = ['service', 'oneoff', 'config-hash']
  .map((label) => `{{index .Config.Labels "com.docker.compose.${label}"}}`)
  .concat('{{.Id}}', '{{.State.Status}}', '{{.State.ExitCode}}', '{{.Image}}', '{{.Config.Image}}')
  .join('|');

/** Sets `$ids` to the containers of the project. It needs `$engine`. */
const findContainers = (project: Project): Script =>
  sh`ids=$("$engine" ps --all --quiet --filter ${filterOf(project)})`;

/** Prints a line for each container, which ends with the id that its image's name has now. It needs `$engine`. */
const listContainers = (project: Project): Script => sh`${findContainers(project)} || { echo unreachable; exit 0; }
[ -z "$ids" ] || "$engine" container inspect --format ${containerFormat} $ids | while IFS= read -r line; do
  printf '%s|%s\n' "$line" "$("$engine" image inspect --format '{{.Id}}' "\${line##*|}" 2>/dev/null)"
done`;

/** Prints `unreachable` if the engine does not answer, and nothing if it is not installed. */
export const printContainers = (project: Project): Script =>
  project.exec.readOnly(sh`(
${selectEngine(project, sh`exit 0`)}
${listContainers(project)}
)`);

const findNetworks = (project: Project): Script =>
  sh`"$engine" network ls --format '{{.Name}}' --filter ${filterOf(project)}`;

export const printNetworks = (project: Project): Script =>
  project.exec.readOnly(sh`(
${selectEngine(project, sh`exit 0`)}
${findNetworks(project)} || :
)`);

const receiptDir = statePath(`${rootStateDir}/compose`);

/**
 * Records the last `up` that ended: the digest of the configuration, the output of sha256sum(1) for the files with
 * variables, and the lines of `listContainers`.
 */
const receiptOf = ({ name, user }: Project): Script =>
  sh`${receiptDir}/${user === undefined ? name : `${name}@${user}`}`;

/** A missing file has no line, so that its creation changes the output too. */
const hashFiles = sh`while IFS= read -r file; do printf 'file %s\n' "$file"; [ ! -f "$file" ] || sha256sum <"$file"; done`;

export const printReceipt = (project: Project): Script =>
  sh`[ ! -f ${receiptOf(project)} ] || cat ${receiptOf(project)}`;

export const printRecordedFiles = (project: Project): Script =>
  sh`${printReceipt(project)} | sed -n 's/^file //p' | ${hashFiles}`;

/**
 * podman-compose 1.0 leaves a container as it is, whatever has changed, so the containers are removed for it. An invalid
 * file or a missing image must show before that.
 */
const clearForPodman = (images: readonly string[]): Script => sh`if [ "$engine" = podman ]; then
  compose ps >/dev/null || exit 83
  set -- ${images}
  for image; do podman image exists -- "$image" || podman pull --quiet -- "$image" >&2 || exit 83; done
  ${removeContainers}
fi`;

/**
 * Docker Compose replaces a container by creating `OLDID_NAME`, removing the old one, and renaming the new one. After an
 * interruption it would keep that temporary name. The new container is removed only while the old one still has the
 * name, because otherwise it alone knows the anonymous volumes.
 */
const finishReplacements = (project: Project): Script => sh`if [ "$engine" = docker ]; then
  names=$(docker ps --all --format '{{.Names}}' --filter ${filterOf(project)} --filter label=com.docker.compose.replace) || exit 81
  for name in $(printf '%s\n' "$names" | grep -E '^[0-9a-f]{12}_'); do
    docker rename "$name" "\${name#*_}" 2>/dev/null || docker rm "$name" >/dev/null
  done
fi`;

/**
 * Reads the digest and then the paths of the files with variables from stdin.
 * @param newImages - set if the containers may be outdated: the images that the new ones need
 */
export const upScript = (project: Project, files: ProjectFiles, newImages: readonly string[] | undefined): Script => sh`
read -r digest
hashes=$(${hashFiles})
rm -f ${receiptOf(project)}
containers=$( ${project.exec.command(sh`${selectEngine(project, sh`exit 80`)}
${findContainers(project)} || exit 81
${defineCompose(project, files, sh`exit 82`)}
${newImages === undefined ? sh`` : clearForPodman(newImages)}
${finishReplacements(project)}
compose up --detach --remove-orphans >&2 || exit 83
${listContainers(project)}`)}
) || exit
umask 077
mkdir -p ${receiptDir} && printf '%s\n' "$digest" "$hashes" "$containers" >${receiptOf(project)}
printf '%s\n' "$containers"`;

/** `stop` gives each container the time that it was created with. It needs `$engine` and `$ids`. */
const removeContainers = sh`[ -z "$ids" ] || { "$engine" stop $ids; "$engine" rm --force $ids || exit 84; } >/dev/null`;

export const downScript = (project: Project): Script => sh`rm -f ${receiptOf(project)}
${project.exec.command(sh`${selectEngine(project, sh`exit 80`)}
${findContainers(project)} || exit 81
${removeContainers}
networks=$(${findNetworks(project)}) || exit 81
[ -z "$networks" ] || "$engine" network rm $networks || exit 84`)}`;
