// Ansible parses YAML 1.1 with PyYAML, which gives some unquoted scalars another meaning than YAML 1.2.

import type { LeafTree } from '../inventory/tree.ts';

const integer = /^(?:0b[01_]+|0x[\da-fA-F_]+|0[0-7_]*|[1-9][\d_]*(?::[0-5]?\d)*)$/;
const float = /^(?:[-+]?\d[\d_]*\.[\d_]*|\.\d[\d_]*)(?:[eE][-+]\d+)?$|^[-+]?\d[\d_]*(?::[0-5]?\d)+\.[\d_]*$/;

export function readAnsibleScalar(text: string): boolean | number | string {
  if (/^(?:[yY]es|YES|[oO]n|ON|[tT]rue|TRUE)$/.test(text)) return true;
  if (/^(?:[nN]o|NO|[oO]ff|OFF|[fF]alse|FALSE)$/.test(text)) return false;
  const unsigned = text.replace(/^[-+]/, '');
  if (!integer.test(unsigned) && !float.test(text)) return text;
  const parts = unsigned
    .replaceAll('_', '')
    .replace(/^0(?=\d+$)/, '0o')
    .split(':');
  const number = parts.reduce((sum, part) => sum * 60 + Number(part), 0);
  return text.startsWith('-') ? 0 - number : number;
}

/** Gives a scalar the value that it has in Ansible: true for `yes`, 420 for `0644`, and a string for `1e3`. */
export function asAnsibleScalar(leaf: LeafTree): LeafTree {
  const { unquoted } = leaf;
  if (unquoted === undefined || leaf.value === null || /^[-+]?\.(?:inf|nan)$/i.test(unquoted)) return leaf;
  const value = readAnsibleScalar(unquoted);
  const { source: _source, goValue: _goValue, ...rest } = leaf;
  return value === leaf.value ? leaf : { ...rest, value };
}
