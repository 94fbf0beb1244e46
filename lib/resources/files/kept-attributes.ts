import { type Script, sh } from '../../script/sh.ts';
import { isSelinuxEnabled } from './selinux.ts';

// A file is replaced by renaming a new one over it, which would lose its ACL and extended attributes. GNU cp(1) copies
// them. That of BusyBox cannot, so there they are found only if the programs of the packages acl and attr are installed.

/**
 * Defines `has_acl PATH`. GNU ls(1) marks an ACL with `+`. That of BusyBox, which is a symlink, marks nothing, and that
 * of uutils marks any extended attribute. For these two, getfacl or getfattr decides if one is installed.
 */
export const defineHasAcl: Script = sh`has_acl() {
  case $(ls -ldL "$1") in
    ??????????+*) ls --version | grep -q uutils && { command -v getfacl || command -v getfattr; } >/dev/null || return 0 ;;
    *) [ -h /bin/ls ] || return 1 ;;
  esac
  [ "$(getfacl -acsp "$1" 2>/dev/null; getfattr -n system.posix_acl_access "$1" 2>/dev/null)" ]
}`;

const defineCopies = sh`
${defineHasAcl}
has_gnu_cp() { cp --attributes-only --version >/dev/null 2>&1; }
copy_attributes() {
  if [ "$gnu_cp" ]; then cp --attributes-only --preserve="\${with_acl:+mode,}xattr" "$1" "$2"; return; fi
  if command -v getfattr >/dev/null 2>&1; then
    getfattr --absolute-names -d -m - -e hex "$1" | while IFS= read -r pair; do
      case $pair in '' | '#'* | security.evm=*) continue ;; system.*) [ "$with_acl" ] || continue ;; esac
      setfattr -n "\${pair%%=*}" -v "\${pair#*=}" "$2" || exit
    done
  elif [ "$with_acl" ] && command -v getfacl >/dev/null 2>&1; then
    acl=$(getfacl -cnp "$1") && printf '%s\n' "$acl" | setfacl --set-file=- "$2"
  fi
}`;

/** Without an ACL on either file, one call of cp(1) is enough. Only the ls(1) of BusyBox cannot show that. */
const defineCopyWithoutAcl = sh`
copy_without_acl() {
  ! [ /bin/ls -ef /bin/busybox ] || return
  case $(ls -ldnL "$1" "$2") in '' | *'+ '*) return 1 ;; esac
  cp --attributes-only --preserve=xattr "$1" "$2" 2>/dev/null
}`;

/**
 * Defines `keep_attributes OLD NEW SCRATCH [no-acl]`, which gives the file NEW the ACL and extended attributes of OLD,
 * including file capabilities. Call it after chown(1), which clears those. NEW keeps its mode, whose group bits limit
 * the ACL. If its mode or group differs from that of OLD, it also keeps its entry `group::`.
 * An ACL passes through the empty file SCRATCH, so that NEW is never as readable as OLD was. If the attributes
 * cannot be copied, it says so on stderr; it fails only if NEW has lost its mode. On a host without /etc/xattr.conf,
 * cp(1) takes the ACL for an extended attribute, so `no-acl` then copies nothing from a file that has one.
 */
export const defineKeepAttributes: Script = sh`${defineCopies}${defineCopyWithoutAcl}
keep_attributes() { copy_without_acl "$1" "$2" || copy_through_scratch "$@"; }
copy_through_scratch() (
  gnu_cp=; if has_gnu_cp; then gnu_cp=1; fi
  mode=$(stat -c %a "$2") && chmod u+w "$2" && rm -f "$3" && touch "$3" || exit
  group_entry= entry_of=$2
  if command -v getfacl >/dev/null 2>&1; then
    if [ ! "$4" ] && [ "$(stat -L -c '%a %g' "$1")" = "$mode $(stat -c %g "$2")" ]; then entry_of=$1; fi
    group_entry=$(getfacl -acEp "$entry_of" | grep ^group::)
  fi
  with_acl=1 lost=; [ ! "$4" ] || with_acl=
  copy_attributes "$1" "$3" || lost=1
  { [ "$with_acl" ] || ! has_acl "$3" || has_acl "$2"; } && chmod "$mode" "$3" && copy_attributes "$3" "$2" || lost=1
  rm -f "$3"
  [ ! "$group_entry" ] || setfacl -n -m "$group_entry" "$2" || lost=1
  [ ! "$lost" ] || echo 'the new file may lack the ACL or an extended attribute of the old one' >&2
  chmod "$mode" "$2"
)`;

/** Prints `acl` if the file `$p` has an ACL. */
export const printAcl: Script = sh`${defineHasAcl}
if has_acl "$p"; then echo acl; fi`;

/**
 * Gives `target` the attributes and the SELinux label of the regular file `./NAME`, if there is one, and sets `$kept` if
 * so. All arguments are shell words. It needs `defineSafePath` and `defineKeepAttributes`.
 */
export const keepAttributesOf = (name: Script, target: Script, scratch: Script): Script => sh`{
  kept=
  if open_file ${name}; then
    kept=1
    if ${isSelinuxEnabled}; then chcon --reference="$file" ${target}; fi
    keep_attributes "$file" ${target} ${scratch}
  fi
}`;
