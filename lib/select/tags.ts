/**
 * Whether a step with these tags runs under `--tags only --skip-tags skip`; an empty list means the flag is absent. The
 * rules are Ansible's (playbook/taggable.py): `always` runs unless it is skipped explicitly, `never` runs only if one
 * of the step's tags is requested, and a step without tags has the pseudo-tag `untagged`.
 */
export function matchesTags(tags: readonly string[], only: readonly string[], skip: readonly string[]): boolean {
  const stepTags = new Set(tags.length === 0 ? ['untagged'] : tags);
  return isRequested(stepTags, only.length === 0 ? ['all'] : only) && !isSkipped(stepTags, skip);
}

function isRequested(stepTags: ReadonlySet<string>, only: readonly string[]): boolean {
  if (stepTags.has('always')) return true;
  if (only.some((tag) => stepTags.has(tag))) return true;
  if (stepTags.has('never')) return false;
  return only.includes('all') || (only.includes('tagged') && !stepTags.has('untagged'));
}

function isSkipped(stepTags: ReadonlySet<string>, skip: readonly string[]): boolean {
  if (skip.includes('all')) return !stepTags.has('always') || skip.includes('always');
  if (skip.some((tag) => stepTags.has(tag))) return true;
  return skip.includes('tagged') && !stepTags.has('untagged');
}
