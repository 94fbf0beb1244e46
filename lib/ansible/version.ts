import { badInput } from '../core/errors.ts';

/** The version of ansible-core that a new project follows if Ansible is not installed. */
export const referenceVersion = '2.20';

/** ansible-core 2.19 changed how Jinja is evaluated. Each set of rules has the name of a version that follows it. */
export type Rules = '2.17' | '2.19';

/** Returns the rules of a version of ansible-core. A project that names none has the older ones. @throws BadInput */
export function selectRules(version: string | undefined): Rules {
  if (version === undefined) return '2.17';
  // The number 2.20 would be 2.2.
  const minor = typeof version === 'string' ? /^2\.(\d+)(?:\.\d[\w.]*)?$/.exec(version)?.[1] : undefined;
  if (minor !== undefined) return Number(minor) >= 19 ? '2.19' : '2.17';
  throw badInput(`ansibleVersion: ${JSON.stringify(version)} is not a version of ansible-core`, {
    fix: `write the version that ansible --version prints as a string, such as '${referenceVersion}'`,
  });
}
