// Reads the limits, the slice and the environment of containerd's unit and its drop-ins.

import { containerdSettings, defaultLimits } from '../../../roles/containerd/internal.ts';
import { type Found, onlyIf, suggested, unmanaged } from '../findings.ts';
import { kubespray } from '../kubespray.ts';
import { readVariable } from './environment.ts';
import { readRuntimeUnit, type Survey } from './survey.ts';
import { type Directives, listQuotedWords, parseUnit, unquote } from './unit-file.ts';

/** Whether systemd replaces a part of the word, which is a specifier such as `%H` or an escape such as `\n`. */
const isExpanded = (word: string): boolean => /[\\%]/.test(word.replaceAll(/\\["'\\]|%%/g, ''));

/** Returns the variables that `Environment=` lines set. The value is undefined if systemd computes it. */
export function parseEnvironment(assignments: readonly string[]): ReadonlyMap<string, string | undefined> {
  // An empty line discards the earlier ones.
  const words = assignments.slice(assignments.lastIndexOf('') + 1).flatMap(listQuotedWords);
  return new Map(
    words.flatMap((word) => {
      const [, name, value] = /^(\w+)=(.*)$/s.exec(unquote(word)) ?? [];
      return name === undefined ? [] : [[name, isExpanded(word) ? undefined : value] as const];
    }),
  );
}

const isValid = (settings: object): boolean => containerdSettings.safeParse(settings).success;

function readLimit(name: string, text: string): readonly Found[] {
  const value = /^\d{1,15}$/.test(text) ? Number(text) : text;
  if (name === 'NOFILE' && isValid({ openFiles: value }))
    return onlyIf(value !== containerdSettings.parse({}).openFiles, suggested('containerd.openFiles', value));
  const isOwn = value !== defaultLimits[name] && isValid({ limits: { [name]: value } });
  return onlyIf(isOwn, suggested(['containerd', 'limits', name], value));
}

function readSlice(survey: Survey, slice: string | undefined): readonly Found[] {
  // With `system_reserved`, Kubespray's kubelet creates the cgroups of system.slice that the var's unit does.
  const hasReservedCgroups = /^ExecStartPre=.*\/system\.slice$/m.test(survey.files.get(kubespray.kubeletUnit) ?? '');
  const value = slice || (hasReservedCgroups ? 'system.slice' : undefined);
  return onlyIf(isValid({ slice: value }), suggested('containerd.slice', value));
}

function describeDropIn(path: string, directives: Directives): readonly Found[] {
  const hasOthers = [...directives.keys()].some((name) => !/^Service\.(?:Limit\w+|Slice|Environment)$/.test(name));
  return unmanaged(
    hasOthers
      ? `${path} stays on the host; a new node gets only its limits, slice and environment`
      : `${path} stays on the host, and overrides its copy in the containerd vars`,
  );
}

export function readRuntimeUnitSettings(survey: Survey): readonly Found[] {
  const dropIns = survey.list('runtimeDropIns').map((path) => [path, parseUnit(survey.files.get(path) ?? '')] as const);
  const units = [parseUnit(readRuntimeUnit(survey)), ...dropIns.map(([, directives]) => directives)];
  const valuesOf = (name: string): readonly string[] => units.flatMap((unit) => unit.get(`Service.${name}`) ?? []);
  const limits = new Set(
    units.flatMap((unit) => [...unit.keys()].flatMap((key) => /^Service\.Limit(\w+)$/.exec(key)?.[1] ?? [])),
  );
  return [
    ...[...limits].flatMap((name) => readLimit(name, valuesOf(`Limit${name}`).at(-1) ?? '')),
    ...readSlice(survey, valuesOf('Slice').at(-1)),
    ...[...parseEnvironment(valuesOf('Environment'))].flatMap(([name, value]) =>
      value === undefined
        ? unmanaged(`the variable ${name} of containerd is not in containerd.environment, because systemd expands it`)
        : readVariable('containerd', ['containerd', 'environment'], name, value),
    ),
    ...dropIns.flatMap(([path, directives]) => describeDropIn(path, directives)),
  ];
}
