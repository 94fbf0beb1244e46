import { hash } from 'node:crypto';
import { checkHostData } from '../core/host-data.ts';
import type { RestartTrigger } from './contract.ts';

/** Builds the restart trigger for a desired state. @throws BadInput if that contains a Secret or its mask */
export function evidenceOf(desired: unknown, paths: readonly string[] = []): RestartTrigger {
  const json = JSON.stringify(desired);
  checkHostData('an option of a resource', json);
  return { paths, digest: hash('sha256', json) };
}

/** Builds `Resource.manages` from the properties of one subject, such as `user ada`. It leaves out undefined ones. */
export const settingsOf = (
  subject: string,
  properties: Readonly<Record<string, string | number | boolean | undefined>>,
): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(properties).flatMap(([key, value]) =>
      value === undefined ? [] : [[`${subject} ${key}`, `${value}`]],
    ),
  );
