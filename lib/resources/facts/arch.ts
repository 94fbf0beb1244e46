import type { Arch } from './facts.ts';

/** What uname(1) and rpm call a processor, by what Debian and Kubernetes call it. */
export const unameMachines: Readonly<Record<Arch, string>> = { amd64: 'x86_64', arm64: 'aarch64' };
