/** Source, target, type: fstab(5). */
const swap = /^[ \t]*[^# \t][^ \t]*[ \t]+[^ \t]+[ \t]+swap([ \t]|$)/;

/** A line of fstab that is no active swap line. */
export const commentOutSwap = (line: string): string => (swap.test(line) ? `#${line}` : line);
