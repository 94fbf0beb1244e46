// Finds a role that builds resources and ensures none, as in `await pkg('htop')`. Such a run would report nothing to do.

/**
 * What the offline pass of a role has done with resources, from least to most. A pass that has read from a host or has been
 * refused counts as `ensured`, because the real one may get further.
 */
const resourceUses = ['none', 'built', 'ensured'] as const;
export type ResourceUse = (typeof resourceUses)[number];

export const furthestUse = (a: ResourceUse | undefined, b: ResourceUse): ResourceUse =>
  resourceUses.findLast((use) => use === a || use === b) ?? b;

/** It is only ever a note: the role may ensure them on other hosts, or with other facts. */
export const describeUnensured = (role: string): string =>
  `role ${role} builds resources or commands, but ensures none, so it changes nothing; pass them to await ensure(…), or build them only where they are needed`;
