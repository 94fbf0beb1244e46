// Compares the kubelet's configuration, flags and units.

import { mergeConfigFields, parseDuration } from '../../../kube/api/component-config.ts';
import { flagsFile } from '../../../kube/kubelet/files.ts';
import { buildKubeletFlags, renderKeptDirectives } from '../convert/kubelet.ts';
import { isKubesprayNode, kubespray, withKubeadmPaths } from '../kubespray.ts';
import { parseFields } from '../read/api.ts';
import { configPathOf, listKubeletFlags, readKubeletConfig } from '../read/kubelet.ts';
import { parseFlags, type Survey } from '../read/survey.ts';
import { splitWords } from '../read/unit-file.ts';
import { type Field, flagFields, flatten, listValues, type Replacement } from './fields.ts';
import type { Subject } from './subject.ts';
import { environmentFields, unitFields } from './units.ts';

/** kubeadm writes `1m` as `1m0s`. */
const configFields = (text: string): readonly Field[] =>
  flatten(parseFields(text)).map(([key, value]) => {
    const milliseconds = value === '0' ? undefined : parseDuration(value);
    return [key, milliseconds === undefined ? value : `${milliseconds / 1000}s`];
  });

/** Replaces the variables and commands that hold flags with those flags. */
const withFlagFields = (fields: readonly Field[]): readonly Field[] =>
  fields.flatMap(([key, value]) => {
    const holdsFlags = key === 'ExecStart' || (key.startsWith('Environment.') && /^\s*(?:-|$)/.test(value));
    return holdsFlags
      ? flagFields(parseFlags(splitWords(value).filter((word) => !word.startsWith('$'))))
      : [[key, value]];
  });

/** kubeadm writes that file on Kubespray's nodes too, but their unit does not read it. */
const readsFlagsFile = (survey: Survey): boolean =>
  !isKubesprayNode(survey) ||
  survey.list('kubeletOverrides').some((name) => survey.files.get(name)?.includes(flagsFile));

export function compareKubelet({ host, api, settings }: Subject): readonly Replacement[] {
  const { survey } = host;
  const stored = withKubeadmPaths(survey, api.entry('kubelet-config', 'kubelet') ?? '');
  const running = flagFields(parseFlags(survey.list('kubeletArgs')));
  const flags = flagFields(Object.entries(buildKubeletFlags(host, settings)));
  const removedFiles = [
    ...survey.list('kubeletOverrides'),
    ...(readsFlagsFile(survey) ? [flagsFile] : []),
    kubespray.kubeletEnv,
  ];
  return [
    {
      id: 'kubelet',
      name: configPathOf(survey),
      replacedBy: 'upgrade',
      before: configFields(readKubeletConfig(survey)),
      after: configFields(mergeConfigFields(stored, settings.kubelet)),
    },
    { id: 'kubelet', name: "the kubelet's command", before: flagFields(listKubeletFlags(survey)), after: flags },
    ...removedFiles.map((name) => {
      const parse = /\.(?:service|conf)$/.test(name) ? unitFields : environmentFields;
      // A file may have flags that the kubelet would get at its next start.
      const before = withFlagFields(parse(survey.files.get(name) ?? '')).filter(
        ([key, value]) => !listValues(running, key).includes(value),
      );
      return { id: 'kubelet.service', name, before, after: [...unitFields(renderKeptDirectives(survey)), ...flags] };
    }),
  ];
}
