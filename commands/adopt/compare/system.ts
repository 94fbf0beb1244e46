// Compares the files of chrony, crictl and nerdctl, and the package repositories that are removed.

import { criSocket } from '../../../kube/paths.ts';
import { withoutCredentials } from '../../../lib/internal.ts';
import { chrony } from '../../../roles/chrony/index.ts';
import { hasSources } from '../../../roles/chrony/internal.ts';
import { tryParseToml } from '../../../roles/containerd/internal.ts';
import { crictl } from '../../../roles/crictl/index.ts';
import { nerdctl } from '../../../roles/nerdctl/index.ts';
import { type Field, flatten, listLines, type Replacement, unreadable, yamlFields } from './fields.ts';
import { type Subject, templatesOf } from './subject.ts';

/** A time source has one field for each of its options, as in `['server.ntp1.example.com', 'prefer']`. */
const chronyFields = (text: string): readonly Field[] =>
  listLines(text).flatMap((line): readonly Field[] => {
    const [directive = '', ...words] = line.split(/[\s=]+/);
    if (directive !== 'server' && directive !== 'pool') return [[directive, words.join(' ')]];
    const [source, ...options] = words;
    return ['', ...options].map((option) => [`${directive}.${source}`, option]);
  });

/** konverge's chrony.conf includes no other file, so those of its directories are compared too. */
export function compareChrony({ host: { survey }, vars }: Subject): readonly Replacement[] {
  if (!hasSources(vars.chrony)) return [];
  const data = { ...vars.chrony, drift: '', keys: '', container: false };
  const after = chronyFields(templatesOf(chrony).template('chrony.conf.ejs', data));
  return [...survey.files].flatMap(([name, text]) =>
    name.startsWith('/etc/chrony') ? { id: 'chrony', name, before: chronyFields(text), after } : [],
  );
}

function tomlFields(text: string): readonly Field[] {
  const table = tryParseToml(text);
  return typeof table === 'string' ? unreadable : flatten(table);
}

export function compareTools({ host: { survey }, vars }: Subject): readonly Replacement[] {
  const compare = (id: string, name: string, parse: typeof yamlFields, text: string): Replacement => ({
    id,
    name,
    before: parse(survey.files.get(name) ?? ''),
    after: parse(text),
  });
  const crictlConfig = templatesOf(crictl).template('crictl.yaml.ejs', { ...vars.crictl, socket: criSocket });
  const nerdctlConfig = templatesOf(nerdctl).template('nerdctl.toml.ejs', vars.nerdctl);
  return [
    compare('crictl', '/etc/crictl.yaml', yamlFields, crictlConfig),
    ...(vars.nerdctl.enabled ? [compare('nerdctl', '/etc/nerdctl/nerdctl.toml', tomlFields, nerdctlConfig)] : []),
  ];
}

/** The files that name a repository of Kubernetes are removed, with any other repository in them. */
export const compareRepositories = ({ host: { survey } }: Subject): readonly Replacement[] =>
  survey.list('repositories').map((name) => {
    const lines = listLines(survey.files.get(name) ?? '').filter((line) => /^(?:deb|URIs|baseurl|m\w+ *=)/i.test(line));
    const urls = lines.flatMap((line) => line.match(/\w+:\/\/[^\s?]+/g) ?? []).map(withoutCredentials);
    return { id: 'repository', name, before: urls.map((url) => [URL.parse(url)?.host ?? 'url', url]), after: [] };
  });
