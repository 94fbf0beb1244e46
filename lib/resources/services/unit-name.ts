import { badInput } from '../../core/errors.ts';

export const unitDir = '/etc/systemd/system';

export const isUnitName = (name: string): boolean =>
  /^[A-Za-z0-9][A-Za-z0-9:_.@\\-]*\.(service|socket|timer|mount|automount|path|slice|target|swap)$/.test(name);

const isDropInName = (name: string): boolean => /^[A-Za-z0-9][A-Za-z0-9_.-]*$/.test(name);

export const isTemplate = (name: string): boolean => /@\.\w+$/.test(name);

/** @throws BadInput */
export function checkUnitName(name: string, dropIn: string | undefined): void {
  if (!isUnitName(name)) {
    throw badInput(`${name} is not a full systemd unit name`, { fix: 'include the type, as in containerd.service' });
  }
  if (dropIn !== undefined && !isDropInName(dropIn)) {
    throw badInput(`${dropIn} is not a valid drop-in name`, { fix: 'use a name such as limits, without .conf' });
  }
}

/** Returns the path of a unit file or drop-in, relative to `unitDir`. */
export const unitFileName = (name: string, dropIn?: string): string =>
  dropIn === undefined ? name : `${name}.d/${dropIn}.conf`;

export const unitPath = (name: string, dropIn?: string): string => `${unitDir}/${unitFileName(name, dropIn)}`;

/** Names a setting of a unit for `manages`. */
export const unitSetting = (unit: string, key: string): string => `unit ${unit.replace(/\.service$/, '')} ${key}`;

/** The inverse of `unitPath`. Returns undefined for any other path. */
export function parseUnitPath(
  path: string,
): { readonly unit: string; readonly dropIn: string | undefined } | undefined {
  if (!path.startsWith(`${unitDir}/`)) return undefined;
  const [, unit = '', dropIn] = /^([^/]+?)(?:\.d\/([^/]+)\.conf)?$/.exec(path.slice(unitDir.length + 1)) ?? [];
  return isUnitName(unit) && (dropIn === undefined || isDropInName(dropIn)) ? { unit, dropIn } : undefined;
}

/** systemd loads a template only as an instance. A number is valid wherever templates commonly use `%i`. */
export const loadableName = (name: string): string => (isTemplate(name) ? name.replace('@', '@1') : name);
