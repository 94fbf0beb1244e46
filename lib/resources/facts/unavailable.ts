import type { Facts } from './facts.ts';

/**
 * Replaces the getters of `facts` with their values. One that throws stays, and is left out of JSON and copies. So a
 * role that depends on such a fact is refused, instead of taking the branch for another system.
 */
export function resolveGetters<T extends object>(facts: T): T {
  for (const key of Object.keys(facts)) {
    try {
      Object.defineProperty(facts, key, { value: Reflect.get(facts, key), writable: true });
    } catch {
      Object.defineProperty(facts, key, { enumerable: false });
    }
  }
  return facts;
}

/** Returns the OS family, or undefined where reading it would throw. */
export const findFamily = ({ os }: Facts): Facts['os']['family'] | undefined => ({ ...os }).family;

/** @throws Refused unless the host has every fact */
export function assertSupportedSystem(facts: Facts): void {
  for (const part of [facts.os, facts]) for (const key of Reflect.ownKeys(part)) Reflect.get(part, key);
}
