import { probeFailed } from '../../lib/core/errors.ts';
import { memoize } from '../../lib/core/memoize.ts';
import { groupBy } from '../../lib/core/objects.ts';
import type { Probe } from '../../lib/resources/contract.ts';
import { batchable } from '../../lib/script/batch.ts';
import { lines, type Script, sh } from '../../lib/script/sh.ts';
import { probeKubectl } from '../api/kubectl.ts';
import { identityOf, isBuiltIn, type KubeObject, kubeList, parseKubeObjects } from './kube-object.ts';

export interface ManifestState {
  /** Why the cluster could not be queried: kubectl or the kubeconfig is missing, or the API server did not respond. */
  readonly problem: string | undefined;
  /** The live versions of the desired objects that exist. */
  readonly objects: readonly KubeObject[];
}

/**
 * Queries by name with `kubectl get`, which works from 1.20 on, needs no write permission and, unlike `kubectl diff`,
 * leaves nothing in /tmp.
 */
export function manifestProbe(kubeconfig: string, objects: readonly KubeObject[]): Probe<ManifestState> {
  return {
    script: getScriptBuilder(kubeconfig)({ objects }),
    parse: (out) => parseState(out.toString(), groupIntoBatches(objects).size),
  };
}

interface ManifestQuery {
  readonly objects: readonly KubeObject[];
}

/** Returns the script builder that batches all manifests with this kubeconfig into the same kubectl calls. */
const getScriptBuilder = memoize((kubeconfig: string): ((query: ManifestQuery) => Script) => {
  const script = (batches: Batches): Script => lines(preamble(kubeconfig), ...[...batches.values()].map(getScript));
  return batchable<ManifestQuery>(
    ({ objects }) => script(groupIntoBatches(objects)),
    (queries) => {
      const batches = groupIntoBatches(queries.flatMap(({ objects }) => objects));
      return {
        script: script(batches),
        answers: (out) => splitBatchOutput(out.toString(), [...batches.keys()], queries),
      };
    },
  );
});

/** Gives each query the output of its batches. Objects of other queries in that output are harmless. */
function splitBatchOutput(
  out: string,
  batches: readonly string[],
  queries: readonly ManifestQuery[],
): readonly Buffer[] | undefined {
  const [first = '', ...rest] = out.split('\n');
  if (first !== 'asked') return queries.map(() => Buffer.from(out));
  const responses = rest.join('\n').split(responseEnd).slice(0, -1);
  if (responses.length !== batches.length) return undefined;
  const responseByBatch = new Map(batches.map((key, i) => [key, `${responses[i]}${responseEnd}`]));
  return queries.map(({ objects }) => {
    const parts = [...groupIntoBatches(objects).keys()].map((key) => responseByBatch.get(key));
    return Buffer.from(`${first}\n${parts.join('')}`);
  });
}

const preamble = (kubeconfig: string): Script => sh`
if ! command -v kubectl >/dev/null; then echo 'kubectl is not installed'; exit 0; fi
if [ ! -r ${kubeconfig} ]; then echo ${`${kubeconfig} is missing`}; exit 0; fi
echo asked
get() {
  { stderr=$(${probeKubectl(kubeconfig)} \
    get --ignore-not-found -o json -f - 2>&1 >&3); } 3>&1
  code=$?
  printf '\n#said %s\n%s\n#end\n' "$code" "$stderr"
}`;

const getScript = (batch: readonly KubeObject[]): Script =>
  sh`printf %s ${JSON.stringify(kubeList(batch.map(identityOf)))} | get`;

type Batches = ReadonlyMap<string, readonly KubeObject[]>;

/** Groups objects into kubectl calls. An unknown kind fails the whole call, so each custom kind gets its own. */
const groupIntoBatches = (objects: readonly KubeObject[]): Batches =>
  groupBy(objects, (object) => (isBuiltIn(object) ? '' : `${object.apiVersion} ${object.kind}`));

const responseEnd = '\n#end\n';

function parseState(text: string, batches: number): ManifestState {
  const [first = '', ...rest] = text.split('\n');
  if (first === '') throw probeFailed('the probe printed nothing');
  if (first !== 'asked') return { problem: first, objects: [] };
  const responses = rest.join('\n').split(responseEnd).slice(0, -1).map(parseResponse);
  if (responses.length !== batches)
    throw probeFailed(`received only ${responses.length} of ${batches} kubectl responses`);
  const problems = responses.flatMap(({ code, stderr }) =>
    code === '0' || isUnknownKind(stderr) ? [] : stderr.trim(),
  );
  return {
    problem: problems[0]?.split('\n').at(-1),
    objects: responses.flatMap(({ json }) => (json.trim() === '' ? [] : parseKubeObjects([parseJson(json)]))),
  };
}

/** Parses the output of one `get` call. */
function parseResponse(text: string): { readonly json: string; readonly code: string; readonly stderr: string } {
  const [json = '', ...rest] = text.split('\n#said ');
  const [code = '', ...stderr] = rest.join('\n#said ').split('\n');
  return { json, code, stderr: stderr.join('\n') };
}

/** @throws ProbeFailed without the parser's error, which quotes text that may contain secrets */
function parseJson(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    throw probeFailed(`the output of kubectl (${json.length} characters) is not valid JSON`, {
      fix: 'run `kubectl get nodes -o json` on the host and check for extra output from a wrapper or plugin',
    });
  }
}

/** Returns true if the CRD is not installed yet, in which case no object of that kind exists. */
const isUnknownKind = (stderr: string): boolean => /no matches for kind|doesn't have a resource type/.test(stderr);
