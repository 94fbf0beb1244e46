// The scripts for a Compose project, which call the functions of the .sh files.

import { type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import { rootStateDir, statePath } from '../../script/state-dir.ts';
import { listingTimeout, timeoutExitCode } from '../../script/timeout.ts';
import type { Execution } from '../exec-options.ts';
import { stampPathOfKey } from '../handlers/watch.ts';

export interface Project {
  readonly name: string;
  readonly engine: 'docker' | 'podman' | undefined;
  readonly user: string | undefined;
  readonly exec: Execution;
}

export interface ProjectWithFiles extends Project {
  readonly dir: string;
  /** Absolute paths. Empty if Compose chooses the files. */
  readonly files: readonly string[];
}

const defineCompose = shellFile(new URL('./compose.sh', import.meta.url));
const defineDocker = shellFile(new URL('./docker.sh', import.meta.url));
const definePodman = shellFile(new URL('./podman.sh', import.meta.url));

/** Defines the functions of compose.sh and sets their variables, or ends the script with `otherwise`. */
const selectEngine = ({ name, engine }: Project, otherwise: Script): Script => sh`${defineCompose()}
project=${name}
for engine in ${engine === undefined ? ['docker', 'podman'] : [engine]} ''; do command -v "$engine" >/dev/null && break; done
[ "$engine" ] || ${otherwise}`;

/**
 * Fails a probe if Docker's daemon hangs, for which its client would wait forever. One that is starting, as after the
 * first request to docker.socket, answers only when it has started its containers. Podman has no daemon.
 */
export function requireAnswer({ name, engine, exec }: Project): Script {
  if (engine === 'podman') return sh``;

  const ask = sh`${listingTimeout} docker ps --all --quiet --filter ${`label=com.docker.compose.project=${name}`}`;
  return sh`( ${exec.readOnly(ask)}
) >/dev/null 2>&1
[ $? != ${timeoutExitCode} ] || [ "$(systemctl is-active docker.service 2>/dev/null)" = activating ] ||
  { echo 'the Docker daemon does not answer; for a slow host, raise timeoutMultiplier' >&2; exit 1; }`;
}

/** Starts each part of the output of `describeProject`. */
export const partSeparator = '\x1d';

/**
 * Prints the containers. If Compose can read the project, the further parts are the engine with Compose's version, the
 * configuration, a dry run, and the result of `list_old_files`.
 */
export const describeProject = (project: ProjectWithFiles): Script =>
  project.exec.readOnly(sh`(
${selectEngine(project, sh`exit 0`)}
${defineDocker()}
${definePodman()}
select_compose || program=false
list_containers
enter_project ${project.dir} ${project.files} || exit 0
if [ "$engine" = docker ]; then configuration=$(compose config); else configuration=$(podman_configuration); fi || exit 0
printf '\035%s %s\035%s\n\035' "$engine" "$version" "$configuration"
if [ "$engine" = docker ]; then docker_plan "$configuration"; exit 0; fi
podman_dry_run start | last_arguments start
printf '\035'
list_old_files
) 2>/dev/null`);

/** Prints `unreachable` if the engine does not answer, and nothing if it is not installed. */
export const printContainers = (project: Project): Script =>
  project.exec.readOnly(sh`(
${selectEngine(project, sh`exit 0`)}
list_containers
)`);

/** See `print_health` in compose.sh. */
export const printHealth = (project: Project, ids: readonly string[], seconds: number): Script =>
  project.exec.readOnly(sh`${selectEngine(project, sh`exit 0`)}
print_health ${seconds} ${ids}`);

/** Prints `NAME PATH` for each container that still has a file which konverge has replaced. A package may replace others. */
export const printReplacedMounts = (
  project: ProjectWithFiles,
): Script => sh`( ${project.exec.readOnly(sh`${selectEngine(project, sh`exit 0`)}
list_replaced_mounts`)}
) 2>/dev/null | while read -r name path; do
  case $path in ${project.dir}/*) ;; *) ${hasFileStamp(sh`"$path"`)} || continue ;; esac
  printf '%s %s\n' "$name" "$path"
done`;

/** The key is the `resourceKey` of a `file`. */
const hasFileStamp = (path: Script): Script =>
  sh`[ -e ${statePath(stampPathOfKey(''))}"$(printf 'file\000%s\000' ${path} | sha256sum | cut -c 1-32)" ]`;

export const printNetworks = (project: Project): Script =>
  project.exec.readOnly(sh`(
${selectEngine(project, sh`exit 0`)}
find_networks || :
)`);

const receiptDir = statePath(`${rootStateDir}/compose`);

/** Records the last `up` that succeeded. receipt.ts reads it. */
const receiptOf = ({ name, user }: Project): Script =>
  sh`${receiptDir}/${user === undefined ? name : `${name}@${user}`}`;

/** A missing file has no hash, so that its creation changes the output too. */
const hashFiles = sh`while IFS= read -r file; do printf 'file %s\n' "$file"; [ ! -f "$file" ] || sha256sum <"$file"; done`;

export const printReceipt = (project: Project): Script =>
  sh`[ ! -f ${receiptOf(project)} ] || cat ${receiptOf(project)}`;

export const printRecordedFiles = (project: Project): Script =>
  sh`${printReceipt(project)} | sed -n 's/^file //p' | ${hashFiles}`;

const inProject = (project: ProjectWithFiles, script: Script): Script =>
  project.exec.command(sh`${selectEngine(project, sh`exit 80`)}
${defineDocker()}
${definePodman()}
find_containers >/dev/null || exit 81
enter_project ${project.dir} ${project.files} || exit 82
select_compose || exit 85
${script}`);

/** Shows why Compose cannot read the project. */
export const rejectionScript = (project: ProjectWithFiles): Script =>
  inProject(
    project,
    sh`if [ "$engine" = docker ]; then compose config; else podman_configuration; fi >/dev/null || exit 83`,
  );

/** Reads the first line of the receipt, and then the paths of the watched files, from stdin. Prints the containers. */
const withReceipt = (project: ProjectWithFiles, up: Script): Script => sh`
IFS= read -r summary
hashes=$(${hashFiles})
containers=$( ${inProject(
  project,
  sh`${up}
list_containers`,
)}
) || exit
umask 077
receipt=${receiptOf(project)}
mkdir -p ${receiptDir} && printf '%s\n' "$summary" "$hashes" "$containers" >"$receipt.new" && mv "$receipt.new" "$receipt" || exit
printf '%s\n' "$containers"`;

export const dockerUpScript = (project: ProjectWithFiles): Script =>
  withReceipt(
    project,
    sh`finish_replacements || exit 81
docker_up compose up --detach >&2 || exit 83`,
  );

export interface Preparation {
  /** The arguments of `provide_images`. */
  readonly builds: readonly string[];
  readonly requiredFiles: readonly string[];
  readonly watchedFiles: readonly string[];
}

/**
 * Does all that can fail while the old containers still run. Prints `outdated NAME` for each container that
 * podman-compose would remove, and `changed SECONDS PATH` for each watched file.
 */
export const podmanPrepareScript = (project: ProjectWithFiles, preparation: Preparation): Script =>
  inProject(
    project,
    sh`{ ls -Ld . ${preparation.requiredFiles} >/dev/null && provide_images ${preparation.builds} && validate_project; } >&2 || exit 83
podman_dry_run up --detach | last_arguments rm | sed 's/^/outdated /'
stat -L -c 'changed %Z %n' . ${preparation.watchedFiles} 2>/dev/null
exit 0`,
  );

/**
 * If `up` itself recreates a container, podman-compose 1.6 loses its stopped dependents, and with `--remove-orphans`
 * all other containers. So it only creates and starts. It also does that after a failed removal, which has stopped some.
 */
export const podmanUpScript = (project: ProjectWithFiles, idsToRemove: readonly string[]): Script =>
  withReceipt(
    project,
    sh`remove_containers ${idsToRemove}; removal=$?
compose up --detach --no-recreate >&2 || exit 83
[ $removal -eq 0 ] || exit 84`,
  );

export const downScript = (project: Project): Script => sh`rm -f ${receiptOf(project)}
${project.exec.command(sh`${selectEngine(project, sh`exit 80`)}
ids=$(find_containers) || exit 81
remove_containers $ids || exit 84
networks=$(find_networks) || exit 81
[ -z "$networks" ] || "$engine" network rm $networks || exit 84`)}`;
