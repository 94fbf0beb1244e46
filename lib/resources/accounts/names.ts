import { badInput } from '../../core/errors.ts';
import { checkHostData } from '../../core/host-data.ts';

/**
 * Validates the name of a user or group that may come from any source, such as LDAP (`domain users`, `a@b.example`).
 * @throws BadInput for a name that passwd(5) cannot hold, or that a program would read as an option
 */
export function checkAccountName(title: string, name: string): void {
  checkHostData(`${title}: a user or group name`, name);
  if (typeof name === 'string' && /^[^\s:,/+\p{Cc}-][^:,/\p{Cc}]*$/u.test(name)) return;
  throw badInput(`${title}: ${JSON.stringify(name)} is not a valid user or group name`, {
    fix: 'use a name such as deploy, without colons, commas, slashes or a leading dash',
  });
}

/** Validates the name of an account that may have to be created. useradd(8) accepts no others on every system. */
export function checkLocalName(title: string, name: string): void {
  checkAccountName(title, name);
  if (name.length <= 32 && /^(?!\d+$|\.\.?$|undefined$)[\w.][\w.-]*\$?$/.test(name)) return;
  throw badInput(`${title}: ${JSON.stringify(name)} is not a valid name for a local account`, {
    fix: 'use at most 32 letters, digits, dots, dashes and underscores, and not only digits',
  });
}

/** 2^32 - 1 means "no id" in system calls. */
export function checkId(title: string, option: 'uid' | 'gid', id: number | undefined): void {
  if (id === undefined || (Number.isInteger(id) && id >= 0 && id < 2 ** 32 - 1)) return;
  throw badInput(`${title}: ${id} is not a valid ${option}`, { fix: 'use a whole number from 0 to 4294967294' });
}
