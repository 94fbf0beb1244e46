/** Returns, for example, `1 host` or `5 hosts`. */
export const formatCount = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;
