import type { KonvergeError } from '../core/errors.ts';
import type { Secret } from '../core/secret.ts';
import type { Script } from '../script/sh.ts';
import type { Needs } from './needs.ts';

/** One difference between what is and what is wished, in words an operator reads. */
export interface Change {
  /** which property: `content`, `mode`, `package`, `running` */
  readonly path: string;
  /** absent = it does not exist yet */
  readonly from?: string | undefined;
  /** absent = it is to go */
  readonly to?: string | undefined;
  /** the two texts that `--diff` shows as a unified diff; never present for secrets */
  readonly text?: { readonly before: string; readonly after: string };
  /**
   * Only for `--check`: what comes before in the run may bring this about already, and only then is it known. Names that:
   * `unit containerd.service`.
   */
  readonly dependsOn?: string;
}

/** A read-only question to a host. Data, so that the engine can join any number of them into one round trip. */
export interface Probe<State> {
  /**
   * Runs in a subshell of a POSIX sh, stdin empty, cwd `/`, `LC_ALL=C`, PATH with the sbin folders, no `set -e`.
   * It must exit 0 for every state it can describe, "absent" included; any other exit is a ProbeFailed. It leaves nothing
   * running that has its output open: the answer would wait for that.
   */
  readonly script: Script;
  parse(out: Buffer): State;
}

export interface CommandResult {
  /** exit status; 128+n when ended by signal n */
  readonly code: number;
  readonly stdout: Buffer;
  readonly stderr: Buffer;
  /** wall time, milliseconds */
  readonly ms: number;
}

export interface WriteOptions {
  /** given to the command on its stdin; a Secret is revealed only on the wire */
  readonly stdin?: Buffer | string | Secret<string>;
  /** seconds; default 300 */
  readonly timeout?: number;
  /** exit codes that count as success; default [0] */
  readonly okCodes?: readonly number[];
  /** what is being done, for live output and errors: `kubeadm init` */
  readonly what?: string;
  /** its stdout is a secret: not shown live, not part of an error */
  readonly secret?: boolean;
}

/** A connection that may change the host. Only `apply` ever gets one, and never under `--check`. */
export interface Writer {
  readonly host: string;
  /** One round trip. @throws KonvergeError CommandFailed when the exit code is not one of `okCodes`. */
  run(script: Script, options?: WriteOptions): Promise<CommandResult>;
  /** Afterwards `remotePath` (a temp name) holds the bytes of the controller's `localPath`, mode 0600, owner root. */
  upload(localPath: string, remotePath: string): Promise<void>;
}

/** What the engine knows of the resources that came before in this run. */
export interface PriorChanges {
  /** the resource was changed, or would be (`--check`) */
  changed(resource: AnyResource): boolean;
}

/** What a service can compare itself with: is it running with what this resource stands for? */
export interface RestartTrigger {
  /** files whose content is the resource */
  readonly paths: readonly string[];
  /** hex sha256 of the wished content */
  readonly digest: string;
}

/** See docs/writing-a-resource.md: probe is data, diff and refuse are pure, apply converges from any state. */
export interface Resource<State, Out = void> {
  /** `file`, `package`, `service` … */
  readonly kind: string;
  /** `/etc/chrony.conf`; kind and id are unique within a role on a host */
  readonly id: string;
  readonly probe: Probe<State>;
  /** [] = as wished. Pure. */
  diff(state: State, seen: PriorChanges): readonly Change[];
  /**
   * What forbids to go on with this host, made by `refused(…)`. Pure. Asked with every state that is read, under `--check`
   * too: so before anything of the `ensure` is applied, and again after what came before has been.
   */
  refuse?(state: State): KonvergeError | undefined;
  /**
   * Converges from any state, by what it finds in it: the words of a `diff` are for people. What it returns is the outcome's
   * `out`.
   */
  apply(host: Writer, state: State, seen: PriorChanges): Promise<Out>;
  /** for `restartOn` */
  readonly evidence?: RestartTrigger;
  /** true = apply only waits for something to become so, or does what the role undoes itself; never counted as a change, skipped under `--check` */
  readonly gate?: boolean;
  /** what `apply` may fetch */
  readonly needs?: Needs;
}

// Methods are bivariant, so every Resource<S, O> is one of these; the engine only ever feeds it its own probe's output.
export type AnyResource = Resource<unknown, unknown>;

export type Outcome<Out> =
  | { readonly status: 'changed'; readonly out: Out }
  | { readonly status: 'ok' | 'would-change'; readonly out: undefined };

export type Outcomes<Rs extends readonly AnyResource[]> = {
  readonly [I in keyof Rs]: Rs[I] extends { apply(...given: never): Promise<infer Out> } ? Outcome<Out> : never;
};
