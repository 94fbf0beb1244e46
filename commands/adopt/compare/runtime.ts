// Compares containerd's configuration, registry files and unit.

import { buildContainerdSettings } from '../../../cluster/features/runtime.ts';
import { isSecret, reveal } from '../../../lib/index.ts';
import { getAtPath, withoutCredentials } from '../../../lib/internal.ts';
import { containerd } from '../../../roles/containerd/index.ts';
import {
  containerdVars,
  type Registry,
  readToml,
  renderConfig,
  renderRegistries,
  renderUnit,
  resolveRegistries,
  type Table,
  tryParseToml,
} from '../../../roles/containerd/internal.ts';
import { kubespray } from '../kubespray.ts';
import { listNonDefaults, readRuntimeConfig } from '../read/runtime.ts';
import { readRuntimeUnit, runtimeConfig, type Survey } from '../read/survey.ts';
import { type Field, flatten, type Replacement, unreadable, yamlFields } from './fields.ts';
import { type Subject, templatesOf } from './subject.ts';
import { unitFields } from './units.ts';

/** containerd 1.x has one table for the CRI plugin, and 2.x three. */
const criTable = /^plugins\.(?:cri|io\.containerd\.(?:grpc\.v1\.cri|cri\.v1\.\w+))\./;

const configFields = (table: Table, survey: Survey): readonly Field[] =>
  listNonDefaults(table, survey).flatMap(([path, value]) => flatten(value, path.join('.').replace(criTable, '')));

/** The mirrors of config.toml move to hosts.toml. */
const mirrorFields = (registries: readonly Registry[]): readonly Field[] =>
  registries.flatMap(({ name, mirrors }) =>
    mirrors.map(({ url }): Field => [`registry.mirrors.${name}.endpoint`, url]),
  );

/** In hosts.toml, false is the default of every option. */
function registryFields(text: string): readonly Field[] {
  const table = tryParseToml(text);
  if (typeof table === 'string') return unreadable;
  const { host = {}, ...server } = table;
  const mirrors = Object.keys(host ?? {}).flatMap((url): readonly Field[] => [
    ['host', url],
    ...flatten(getAtPath(host, [url]), `host.${withoutCredentials(url)}`),
  ]);
  return [...flatten(server), ...mirrors].filter(([, value]) => value !== 'false');
}

/** Containers get containerd's own specification instead of Kubespray's copy. */
const compareRuntimeSpec = (survey: Survey): Replacement => ({
  id: 'containerd.spec',
  name: kubespray.runtimeSpec,
  before: yamlFields(survey.files.get(kubespray.runtimeSpec) ?? ''),
  after: yamlFields(survey.text('runtimeSpec')),
});

export function compareRuntime({ host: { survey }, vars: clusterVars }: Subject): readonly Replacement[] {
  const vars = containerdVars.parse({ ...buildContainerdSettings(clusterVars), source: {} });
  const templates = templatesOf(containerd);
  const registries = resolveRegistries(vars);
  const { content } = renderConfig(templates, vars, registries);
  const config = readToml(isSecret<string>(content) ? reveal(content) : content);
  return [
    {
      id: 'containerd',
      name: runtimeConfig,
      before: configFields(readRuntimeConfig(survey), survey),
      after: [...configFields(config, survey), ...mirrorFields(registries)],
    },
    {
      id: 'containerd.service',
      name: survey.text('runtimeUnit'),
      before: unitFields(readRuntimeUnit(survey)),
      after: unitFields(renderUnit(templates, vars)),
    },
    ...renderRegistries(templates, registries).flatMap(({ path, content: text }) => {
      const current = survey.files.get(path);
      if (current === undefined) return [];
      const after = registryFields(isSecret<string>(text) ? reveal(text) : text);
      return { id: 'hosts.toml', name: path, before: registryFields(current), after };
    }),
    compareRuntimeSpec(survey),
  ];
}
