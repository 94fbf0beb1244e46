// Refuses or warns if the user probably means another list than the one that applies.

import { existsSync, lstatSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { badInput } from '../../lib/core/errors.ts';
import { memoizeWeakly } from '../../lib/core/memoize.ts';
import { hasReaderBeyond, haveSameKeys, listKeys } from '../../lib/secrets/recipients.ts';
import {
  displayPath,
  expectedListOf,
  isWithin,
  recipientsFile,
  resolveLinks,
} from '../../lib/secrets/recipients-location.ts';
import type { SecretsContext } from './arguments.ts';
import { search } from './search.ts';

const differ = (list: string, other: string): boolean => !haveSameKeys(listKeys(list), listKeys(other));

const findLinks = memoizeWeakly(({ root }: SecretsContext) => search([root]).links);

/** Returns the project's links that lead to `file`, each with the list of the place where the link is. */
const findLinksTo = (file: string, context: SecretsContext): readonly { path: string; list: string }[] =>
  findLinks(context)
    .filter(({ target }) => isWithin(file, target))
    .map(({ path }) => ({ path, list: expectedListOf(path, context.root) }));

/** `list` is the one that applies to `file`. @throws BadInput */
export function refuseDoubtfulList(file: string, list: string, context: SecretsContext): void {
  const [real, root] = [resolveLinks(file), resolveLinks(context.root)];
  const expected = expectedListOf(real, root);
  if (differ(expected, list)) {
    const result = `${displayPath(real)} would be encrypted for the keys in ${displayPath(list)}`;
    if (basename(expected) !== recipientsFile) {
      throw badInput(`${displayPath(expected)} is misspelled, so ${result}`, {
        fix: `rename it to ${recipientsFile}, or move it if it is no list of readers`,
      });
    }
    throw badInput(`${displayPath(expected)} applies only to its own folder, so ${result}`, {
      fix: `move it to ${displayPath(dirname(dirname(expected)))}, or give both vars folders a list`,
    });
  }

  if (isWithin(real, root)) return;
  if (list === join(root, recipientsFile)) refuseFileOfOtherList(real, list, context);
  else refuseForeignList(real, list, root);
}

/** A file outside the project has no list of its own. The folders that link to it show whom it is meant for. */
function refuseFileOfOtherList(file: string, top: string, context: SecretsContext): void {
  const lists = findLinksTo(file, context).map(({ list }) => list);
  const [meant] = lists;
  if (meant === undefined || !lists.every((list) => differ(list, top))) return;

  throw badInput(
    `${displayPath(file)} is outside the project and has no list; ${displayPath(meant)} applies only to the link that leads there`,
    {
      fix: `make ${displayPath(join(dirname(file), recipientsFile))} a link to that list, or list the file's readers there`,
    },
  );
}

/** Outside the project, the search for a list also passes folders such as /tmp and the home directory. */
function refuseForeignList(file: string, list: string, root: string): void {
  const fix = `give the file a folder with its own ${recipientsFile}, or use --recipient`;
  const subject = `${displayPath(list)} is the nearest list of ${displayPath(file)}`;

  if (![0, process.geteuid?.(), statSync(root).uid].includes(lstatSync(list).uid))
    throw badInput(`${subject}, but belongs to another user`, { fix });

  const top = join(root, recipientsFile);
  if (isWithin(root, dirname(list)) && existsSync(top) && differ(list, top))
    throw badInput(`${subject}, but is also above the project, whose ${displayPath(top)} has other keys`, { fix });
}

/** Warns if an environment reads the file through a link, and has a key that cannot decrypt it. */
export function warnOfLinks(file: string, list: string, context: SecretsContext): void {
  for (const link of findLinksTo(resolveLinks(file), context)) {
    if (!hasReaderBeyond(link.list, list, resolveLinks(context.root))) continue;
    context.log(
      `${displayPath(link.path)} leads to ${displayPath(file)}, but ${displayPath(link.list)} does NOT apply there; its readers are in ${displayPath(list)}.`,
    );
  }
}

/** A link in one environment may lead to a file that the readers of another can decrypt. @throws BadInput */
export function refuseLinkToOtherReaders(file: string, list: string | undefined, { root }: SecretsContext): void {
  const expected = expectedListOf(file, root);
  if (list === undefined || !differ(expected, list)) return;
  // The top list says nothing about a link outside the project.
  if (expected === join(resolveLinks(root), recipientsFile) && !isWithin(file, root)) return;

  const target = displayPath(resolveLinks(file));
  throw badInput(
    `${file} leads to ${target}, whose readers are in ${displayPath(list)}, not in ${displayPath(expected)}`,
    {
      fix: `use a file that is not shared, or name ${target} if the secret is meant for its readers`,
    },
  );
}
