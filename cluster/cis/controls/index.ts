import { apiServerControls } from './api-server.ts';
import type { Control } from './control.ts';
import { controlPlaneControls } from './control-plane.ts';
import { fileControls } from './files.ts';
import { nodeControls } from './node.ts';

export const benchmark = { name: 'CIS Kubernetes Benchmark', version: '1.12' } as const;

/** Lists every automated control in the benchmark's order, and the manual ones that a host's state can decide. */
export const listControls = (): readonly Control[] =>
  [...fileControls(), ...apiServerControls(), ...controlPlaneControls(), ...nodeControls()].toSorted((a, b) =>
    a.id.localeCompare(b.id, 'en', { numeric: true }),
  );
