import type { AnsibleConfig } from './config.ts';
import { unsupported } from './jinja/errors.ts';

/** Returns the var `ansible_managed` of templates. */
export function readManagedText(config: AnsibleConfig | undefined): string {
  const text = config?.('managed')?.text ?? 'Ansible managed';
  return /[{}%]/.test(text) ? unsupported('a placeholder in the ansible_managed of ansible.cfg') : text;
}
