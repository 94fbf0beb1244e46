// Package names with an architecture: `libc6:i386` for apt, and `glibc.i686` for dnf.

import { type Script, sh } from '../../script/sh.ts';

/** Ordinary names have dots too (`python3.11`), so only the architectures of RPM count. */
const rpmSuffix =
  /\.(?:noarch|i[3-6]86|x86_64(?:_v\d)?|aarch64|armv\d\w*|ppc(?:64(?:le)?)?|s390x?|riscv64|loongarch64)$/;

export const hasDebArchitecture = (name: string): boolean => name.includes(':');
export const hasRpmArchitecture = (name: string): boolean => rpmSuffix.test(name);

export const withoutDebArchitecture = (name: string): string => name.replace(/:.*/, '');
export const withoutRpmArchitecture = (name: string): string => name.replace(rpmSuffix, '');

/** Returns `NAME-VERSION`, or `NAME-VERSION.ARCH`. */
export function rpmSpec(name: string, version: string): string {
  const base = withoutRpmArchitecture(name);
  return `${base}-${version}${name.slice(base.length)}`;
}

/**
 * Defines `dpkg_query FORMAT NAME`, which reads NAME as apt does: a package for `all` belongs to the native architecture.
 * FORMAT may contain `@`, which stands for the name that apt prints: it leaves out the native architecture.
 */
export const defineDpkgQuery: Script = sh`
dpkg_query() (
  format=$1 printed=$2 base=\${2%:*}
  case $2 in *:*) native=$(dpkg --print-architecture) ;; *) native= ;; esac
  case $2 in
    *:any) set -- "$base"; printed=$base ;;
    *:all | *:native | *:"$native") set -- "$base:$native" "$base:all"; printed=$base ;;
    *) set -- "$2" ;;
  esac
  case $format in *@*) format=\${format%@*}$printed\${format#*@} ;; esac
  dpkg-query -W -f "$format" -- "$@" 2>/dev/null
  [ $? -le 1 ]
)`;

/**
 * Replaces the arguments with `NAME:ARCH` for each architecture in which dpkg has them. apt and dpkg would take a name
 * without an architecture for the native package only.
 */
export const expandDebArchitectures: Script = sh`${defineDpkgQuery}
set -- $(for name; do dpkg_query ${'${db:Status-Status} ${Package}:${Architecture}\\n'} "$name"; done | sed '/^not-installed /d; s/.* //')`;
