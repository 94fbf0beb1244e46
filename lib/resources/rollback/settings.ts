// Hosts share a trial if they get the same contents. Files that also have each host's own values need another comparison.

import type { AnyResource } from '../contract.ts';

export interface SettingChange {
  readonly name: string;
  readonly desired?: unknown;
}

const settingsKey = Symbol('settings');

interface WithSettings {
  readonly [settingsKey]?: readonly SettingChange[];
}

/** Returns the field with which a resource names all settings that its `withRollback` changes. */
export const changesSettings = (settings: readonly SettingChange[]): WithSettings => ({ [settingsKey]: settings });

export const settingsOf = (resource: AnyResource & WithSettings): readonly SettingChange[] =>
  resource[settingsKey] ?? [];
