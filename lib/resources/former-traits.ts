// Up to 0.16, traits went by the name of the kind. Users' wrappers that copy `kind` but not `traits` rely on that, and
// so do the keys of their handlers. This table is frozen: declare a new trait in the resource's factory.

import type { ResourceTraits } from './contract.ts';
import { conditionDidNotLast, unlessStillFails } from './unless.ts';

const edit: ResourceTraits = { paths: 'edit' };
const installation: ResourceTraits = { installsPackages: true };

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
    command: { hasFreeId: true, notConverged: unlessStillFails },
    gate: { notConverged: conditionDidNotLast },
  }),
);

export const formerTraitsOf = (kind: string): ResourceTraits => traitsByKind.get(kind) ?? {};
