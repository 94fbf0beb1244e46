// The containers of a project, as `list_containers` of compose.sh prints them. Pure.

import { nonEmptyLines } from '../parse.ts';

export interface Container {
  readonly service: string;
  readonly name: string;
  readonly id: string;
  readonly status: string;
  readonly exitCode: number;
  /** In seconds since 1970. Only for Podman. */
  readonly createdAt: number;
  /** The ids of the containers that it requires. Only for Podman. */
  readonly dependencies: readonly string[];
  /** Set if the name of its image now stands for another image. */
  readonly hasNewImage: boolean;
}

/** Leaves out the containers of `compose run`. */
export const parseContainers = (output: string): readonly Container[] =>
  nonEmptyLines(output)
    .flatMap((row) => {
      const [service = '', oneOff, name = '', id = '', status = '', exitCode, createdAt, required = '', ...images] =
        row.split('|');
      const [image = '', , current] = images.map((text) => text.replace('sha256:', ''));
      if (current === undefined || oneOff === 'True') return [];
      return {
        service,
        name: name.replace(/^\//, ''),
        id,
        status,
        exitCode: Number(exitCode),
        createdAt: Number(createdAt),
        dependencies: required.split(',').filter((text) => text !== ''),
        hasNewImage: current !== '' && current !== image,
      };
    })
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));

/** Podman reports a container that has ended as `stopped`, until it has cleaned up after it. */
export const hasEnded = (status: string): boolean => ['exited', 'stopped', 'dead'].includes(status);

/** A container of a service in `oneShot` may also have ended with exit code 0. */
export const isUp = ({ service, status, exitCode }: Container, oneShot: readonly string[]): boolean =>
  status === 'running' || (oneShot.includes(service) && hasEnded(status) && exitCode === 0);

/** Returns these containers, and all that require one of them, directly or not. */
export function withDependents(chosen: readonly Container[], all: readonly Container[]): readonly Container[] {
  const found = all.filter(
    (container) => chosen.includes(container) || chosen.some(({ id }) => container.dependencies.includes(id)),
  );
  return found.length > new Set(chosen).size ? withDependents(found, all) : found;
}
