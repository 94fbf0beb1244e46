# Shell functions that package the files of a tree as RPMs in one rpmbuild run, and sign them.

rpm_begin() { # TREE
  rpm_tree=$1 rpm_top=$WORK/rpm
  rm -rf "$rpm_top"
  mkdir -p "$rpm_top"
  printf '%s\n' 'Name: lab' 'Version: 1' 'Release: 1' 'Summary: nothing' 'License: as its parts' '%description' 'nothing' > "$rpm_top/lab.spec"
  printf '%%install\ncp -al "%s/." "%%{buildroot}"\n' "$rpm_tree" > "$rpm_top/scripts"
}

# usage: rpm_package NAME DEBIAN_VERSION LIST [LINE]…   LIST is a file of absolute paths; LINE is a tag such as "Requires:
# socat"
rpm_package() {
  local name=$1 version=${2%-*} release=1 list=$3 path
  [ "$version" = "$2" ] || release=${2##*-}
  shift 3
  # Directories are listed without their contents. Files in /etc keep local edits on upgrade.
  sort -u "$list" | while IFS= read -r path; do
    if [ -L "$rpm_tree$path" ]; then printf '"%s"\n' "$path"
    elif [ -d "$rpm_tree$path" ]; then printf '%%dir "%s"\n' "$path"
    elif [ ! -e "$rpm_tree$path" ]; then :
    elif [[ $path == /etc/* ]]; then printf '%%config(noreplace) "%s"\n' "$path"
    else printf '"%s"\n' "$path"; fi
  done > "$rpm_top/$name.files"
  # rpmbuild rejects an empty file list.
  [ -s "$rpm_top/$name.files" ] || echo '%dir "/etc"' > "$rpm_top/$name.files"
  {
    printf '%%package -n %s\nVersion: %s\nRelease: %s.el9\nAutoReqProv: no\nSummary: %s for the lab of konverge\n' "$name" "${version//-/.}" "$release" "$name"
    [ $# -eq 0 ] || printf '%s\n' "$@"
    printf '%%description -n %s\nSTUB: the files are those of a package of Debian.\n%%files -n %s -f %s\n' "$name" "$name" "$rpm_top/$name.files"
  } >> "$rpm_top/lab.spec"
}

rpm_script() { # NAME WHEN   reads the scriptlet from stdin; WHEN is pre, post, preun or postun
  { printf '%%%s -n %s\n' "$2" "$1"; cat; } >> "$rpm_top/scripts"
}

rpm_service() { # NAME UNIT   adds the equivalent of systemd's RPM macros
  rpm_script "$1" post <<< "systemctl daemon-reload || :; [ \$1 -ne 1 ] || systemctl --no-reload preset $2 || :"
  rpm_script "$1" preun <<< "[ \$1 -ne 0 ] || systemctl --no-reload disable --now $2 || :"
}

rpm_build() { # OUT   writes the signed RPMs to OUT
  local home=$WORK/gnupg key name
  rm -rf "$home"
  local defines=(--define "_topdir $rpm_top" --define "_rpmdir $1" --define '_rpmfilename %%{NAME}-%%{VERSION}-%%{RELEASE}.%%{ARCH}.rpm'
    --define '_binary_payload w1.gzdio' --define '_build_id_links none')
  for name in debug_package __os_install_post __check_files; do defines+=(--define "$name %{nil}"); done
  cat "$rpm_top/scripts" >> "$rpm_top/lab.spec"
  rpmbuild -bb --quiet "${defines[@]}" "$rpm_top/lab.spec"
  cp -a "$IN_SIGNING/gnupg" "$home"
  key=$(gpg --homedir "$home" --list-keys --with-colons | awk -F: '$1 == "fpr" { print $10; exit }')
  rpmsign --define '__gpg /usr/bin/gpg' --define "_gpg_path $home" --define "_gpg_name $key" --addsign "$1"/*.rpm > /dev/null
  gpgconf --homedir "$home" --kill all
}
