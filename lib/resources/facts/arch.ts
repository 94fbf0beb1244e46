import type { Arch } from './facts.ts';

/** Maps the architecture names of Debian and Kubernetes to those of uname(1) and rpm. */
export const unameMachines: Readonly<Record<Arch, string>> = { amd64: 'x86_64', arm64: 'aarch64' };
