/** Without the slashes at its end. An expression (`/+$`) would begin anew at each slash of a long row in the middle. */
export function trimTrailingSlashes(text: string): string {
  let end = text.length;
  while (text.charAt(end - 1) === '/') end -= 1;
  return text.slice(0, end);
}
