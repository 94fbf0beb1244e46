// Finds the ids of the built-in faults and notes in the source, as the formatter lays it out.

import { read, sources } from '../imports.ts';

const texts = sources(['lib', 'kube', 'applications', 'roles', 'cluster', 'commands', 'playbooks']).map(read);

const capture = (pattern: RegExp, within: readonly string[] = texts): readonly string[] =>
  within.flatMap((text) => [...text.matchAll(pattern)].flatMap((match) => match.at(-1) ?? []));

export const faultIds = new Set(capture(/\b(?:fault\(\s*|faultId: )'([a-z-]+)'/g));

/** The arguments of each call of `note` and of the project's `warn`, on one line or on several. */
const noteArguments = [
  ...capture(/\b(?:note|warn)(?:\?\.)?\((.+)\);$/gm),
  ...capture(/^( *)\S*.*\b(?:note|warn)(?:\?\.)?\((.*[{(]?\n[^]*?)^\1\}?\)/gm),
];

const leftoverTypes = capture(/^ {2}'?([a-z-]+)'?: \{$/gm, capture(/\bconst leftoverKinds\b(.*\n[^]*?)^\};/gm));

export const noteIds = new Set([
  // note(text, 'ID') and note(text, { id: 'ID' })
  ...capture(/,\s+(?:\{\s+id: )?'([a-z-]+)'[\s,}]*$/g, noteArguments),
  // withId('ID', texts)
  ...capture(/(?:\bwithId|\bforRule|#note)\(\s*'([a-z-]+)'/g),
  // { id: 'ID', text }
  ...capture(/\bid: '([a-z-]+)',\s+text\b/g),
  ...capture(/\bconst \w+Id = '([a-z-]+)';/g),
  ...capture(/'([a-z-]+)'/g, capture(/\bnoteId(?::| =)(.*)/g)),
  // The keys of preflight's noteAll(context, { ID: texts })
  ...capture(/^ {6}'?([a-z-]+)'?:/gm, capture(/\bnoteAll\(context, \{\n([^]*?)\}\);$/gm)),
  ...capture(/\bid: `(security-fix-)\$/g).map((prefix) => `${prefix}NAME-VERSION`),
  ...leftoverTypes.map((type) => `${type}-kept`),
]);
