import { probeFailed } from '../../core/errors.ts';
import { batchable } from '../../script/batch.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import { scaledTimeout } from '../../script/timeout.ts';
import type { Probe } from '../contract.ts';
import { isBuiltIn, type KubeObject, parseKubeObjects } from './kube-object.ts';

export interface ManifestState {
  /** why the cluster could not be asked: no kubectl, no kubeconfig, no answer */
  readonly problem: string | undefined;
  /** those of the wished objects that exist */
  readonly objects: readonly KubeObject[];
}

/**
 * Asks by `kubectl get` with names alone: it works from 1.20 on, needs no right to write, and unlike `kubectl diff` leaves
 * nothing in /tmp. Its cache of the API's contents, which it would write below $HOME, is put where nothing can be written.
 */
export function manifestProbe(kubeconfig: string, objects: readonly KubeObject[]): Probe<ManifestState> {
  const ask = questions.get(kubeconfig) ?? questionsBy(kubeconfig);
  questions.set(kubeconfig, ask);
  return { script: ask({ objects }), parse: (out) => stateOf(out.toString(), batchesOf(objects).size) };
}

interface Asked {
  readonly objects: readonly KubeObject[];
}

const questions = new Map<string, (asked: Asked) => Script>();

/** Several manifests are asked for by the same kubectl. */
const questionsBy = (kubeconfig: string): ((asked: Asked) => Script) => {
  const script = (batches: Batches): Script => lines(preamble(kubeconfig), ...[...batches.values()].map(ask));
  return batchable<Asked>(
    ({ objects }) => script(batchesOf(objects)),
    (all) => {
      const batches = batchesOf(all.flatMap(({ objects }) => objects));
      return {
        script: script(batches),
        answers: (out) => apart(out.toString(), [...batches.keys()], all),
      };
    },
  );
};

/** For each of `all`, what is said of its own `batches`: who finds more objects there than his own does not mind. */
function apart(out: string, batches: readonly string[], all: readonly Asked[]): readonly Buffer[] | undefined {
  const [first = '', ...rest] = out.split('\n');
  if (first !== 'asked') return all.map(() => Buffer.from(out));
  const answers = rest.join('\n').split(endOfAnswer).slice(0, -1);
  if (answers.length !== batches.length) return undefined;
  const saidOf = new Map(batches.map((key, i) => [key, `${answers[i]}${endOfAnswer}`]));
  return all.map(({ objects }) => {
    const own = [...batchesOf(objects).keys()].map((key) => saidOf.get(key));
    return Buffer.from(`${first}\n${own.join('')}`);
  });
}

const preamble = (kubeconfig: string): Script => sh`
if ! command -v kubectl >/dev/null; then echo 'there is no kubectl'; exit 0; fi
if [ ! -r ${kubeconfig} ]; then echo ${`there is no ${kubeconfig}`}; exit 0; fi
echo asked
get() {
  { said=$(kubectl --kubeconfig ${kubeconfig} --cache-dir /proc/konverge --request-timeout ${scaledTimeout(15)}s \
    get --ignore-not-found -o json -f - 2>&1 >&3); } 3>&1
  code=$?
  printf '\n#said %s\n%s\n#end\n' "$code" "$said"
}`;

const ask = (batch: readonly KubeObject[]): Script => sh`printf %s ${JSON.stringify(stubs(batch))} | get`;

const stubs = (batch: readonly KubeObject[]): object => ({
  apiVersion: 'v1',
  kind: 'List',
  items: batch.map(({ apiVersion, kind, metadata: { name, namespace } }) => ({
    apiVersion,
    kind,
    metadata: { name, ...(namespace === undefined ? {} : { namespace }) },
  })),
});

type Batches = ReadonlyMap<string, readonly KubeObject[]>;

/** A kind that the server does not know fails a whole call, so what may not be known yet is asked for apart. */
function batchesOf(objects: readonly KubeObject[]): Batches {
  const batches = new Map<string, KubeObject[]>();
  for (const object of objects) {
    const key = isBuiltIn(object) ? '' : `${object.apiVersion} ${object.kind}`;
    batches.set(key, [...(batches.get(key) ?? []), object]);
  }
  return batches;
}

const endOfAnswer = '\n#end\n';

function stateOf(text: string, batches: number): ManifestState {
  const [first = '', ...rest] = text.split('\n');
  if (first === '') throw probeFailed('the host answered nothing');
  if (first !== 'asked') return { problem: first, objects: [] };
  const answers = rest.join('\n').split(endOfAnswer).slice(0, -1).map(answerOf);
  if (answers.length !== batches) throw probeFailed(`only ${answers.length} of ${batches} answers of kubectl came`);
  const problems = answers.flatMap(({ code, said }) => (code === '0' || isUnknownKind(said) ? [] : said.trim()));
  return {
    problem: problems[0]?.split('\n').at(-1),
    objects: answers.flatMap(({ json }) => (json.trim() === '' ? [] : parseKubeObjects([valueOf(json)]))),
  };
}

/** What one `get` of the script has printed. */
function answerOf(text: string): { readonly json: string; readonly code: string; readonly said: string } {
  const [json = '', ...rest] = text.split('\n#said ');
  const [code = '', ...said] = rest.join('\n#said ').split('\n');
  return { json, code, said: said.join('\n') };
}

/** @throws ProbeFailed without a word of the text: it may hold secrets, and the parser would repeat some of it */
function valueOf(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    throw probeFailed(`what kubectl printed (${json.length} characters) is no JSON`, {
      fix: 'run `kubectl get nodes -o json` on the host: does something else print there, as a wrapper or a plugin?',
    });
  }
}

/** Its definition is not there yet: then neither is any object of it. */
const isUnknownKind = (said: string): boolean => /no matches for kind|doesn't have a resource type/.test(said);
