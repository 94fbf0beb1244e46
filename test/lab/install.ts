/** Returns a command that installs packages from the mirror with a host's dnf or apt, independently of konverge. */
export const installCommand = (...packages: readonly string[]): string => `if command -v dnf >/dev/null; then
  dnf -q install -y ${packages.join(' ')}
else
  apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends ${packages.join(' ')}
fi >/dev/null`;
