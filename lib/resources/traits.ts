// The traits of the built-in kinds of resources. The engine asks for traits, and never compares the name of a kind.

import type { AnyResource, ResourceTraits } from './contract.ts';

const edit: ResourceTraits = { paths: 'edit' };
const installation: ResourceTraits = { installsPackages: true };

/** They go by kind, so that a resource which wraps a built-in one and copies its fields keeps them. */
const traitsByKind: ReadonlyMap<string, ResourceTraits> = new Map(
  Object.entries<ResourceTraits>({
    file: { paths: 'write', hasOneContent: true, probesPath: true },
    unit: { paths: 'write', hasOneContent: true },
    symlink: { paths: 'write', probesPath: true },
    tree: { paths: 'sync', needsStamp: true },
    // A removed file has no modification time.
    absent: { paths: 'remove', needsStamp: true, probesPath: true, alternates: true },
    directory: { paths: 'manage', probesPath: true },
    download: { paths: 'manage', hasOneContent: true },
    attributes: { paths: 'manage' },
    archive: { hasOneContent: true },
    sysctls: { hasOneContent: true },
    line: { ...edit, hasOneContent: true },
    block: { ...edit, hasOneContent: true },
    // Its digest cannot cover its function.
    edit: { ...edit, hasOneContent: true, needsStamp: true },
    // Several of these may have the same id, and edit different parts of the file.
    blockAbsent: edit,
    ini: edit,
    jsonKeys: edit,
    yamlKeys: edit,
    tomlKeys: edit,
    pkg: installation,
    pkgFile: installation,
    pkgUpgrade: installation,
    service: { isHandler: true, alternates: true },
    onChange: { isHandler: true },
    output: { hasFreeId: true },
    command: {
      hasFreeId: true,
      notConverged: () => ({
        message: 'the command exited 0, but its `unless` check still fails',
        fix: 'run both scripts on the host: `unless` must exit 0 after `run` has succeeded',
      }),
    },
    gate: {
      notConverged: (id) => ({
        message: `the condition held only for a moment: ${id}`,
        fix: 'a pod or service that keeps crashing causes this: check its restarts and its log, then run again',
      }),
    },
  }),
);

export const traitsOf = ({ kind, traits }: AnyResource): ResourceTraits => traits ?? traitsByKind.get(kind) ?? {};
