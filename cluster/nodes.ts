import type { HostView } from '../lib/index.ts';

type Grouped = Pick<HostView, 'groups'>;

/** For conditions of steps, where one play has work for both kinds of Nodes. */
export const isControlPlane = ({ groups }: Grouped): boolean => groups.includes('controlPlane');

export const isWorker = ({ groups }: Grouped): boolean => groups.includes('workers');
