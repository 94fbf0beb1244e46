import { deprecated } from '../lib/core/deprecation.ts';

const renamedRoles = new Map([
  ['way-out', 'proxy-and-ca'],
  ['bundle-whole', 'bundle-verify'],
]);

interface Selection {
  readonly tags: readonly string[];
  readonly skipTags: readonly string[];
  readonly startAt?: string | undefined;
}

/** Replaces the former names of roles in `--tags`, `--skip-tags` and `--start-at`, unless the playbook still has them. */
export function withCurrentRoleNames<S extends Selection>(selection: S, playbookTags: readonly string[]): S {
  const rename = (name: string): string => {
    const current = renamedRoles.get(name);
    if (current === undefined || playbookTags.includes(name) || !playbookTags.includes(current)) return name;
    deprecated(`the role name ${name}`, `write ${current}`);
    return current;
  };
  const { tags, skipTags, startAt } = selection;
  const renamed = { ...selection, tags: tags.map(rename), skipTags: skipTags.map(rename) };
  return startAt === undefined ? renamed : { ...renamed, startAt: rename(startAt) };
}
