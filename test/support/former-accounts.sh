#!/bin/sh
# Removes the accounts and sudo rules that the tests of releases up to 0.18.2 left on the machine, and prints each.
# Whatever differs from what those tests created is kept. Their password is on stdin.
set -eu
IFS= read -r password

has_test_password() {
  { printf '%s\n' "$password"; grep "^$1:" /etc/shadow | cut -d : -f 2; } |
    perl -e 'chomp(($password, $hash) = <STDIN>); exit !($hash =~ /^\$/ && crypt($password, $hash) eq $hash)'
}

has_no_password() { grep -q "^$1:\*:" /etc/shadow; }

has_test_entry() { grep -Eqx "$1:x:[0-9]{4,}:[0-9]+::/home/$1:/bin/(ba)?sh" /etc/passwd; }

# Takes the name of a file in sudoers.d, and a pattern for each line that the tests wrote to it.
remove_rules() {
  file=/etc/sudoers.d/$1
  if [ ! -s "$file" ] || grep -Eqvx "$2" "$file"; then return; fi
  rm "$file"
  echo "$file"
  has_proof=true
}

remove_account() {
  uid=$(id -u "$1")
  # A process of a killed test may still run as this user.
  userdel --force "$1"
  if [ "$(stat -c %u "/home/$1" 2>/dev/null)" = "$uid" ]; then rm -rf --one-file-system "/home/$1"; fi
  echo "$1"
}

has_proof=false
remove_rules kv-test 'kv-asking ALL=\(ALL\) ALL|kv-trusted ALL=\(ALL\) NOPASSWD: ALL'
remove_rules kv-odd 'Defaults:kv-(odd|terminal) .*|kv-odd ALL=\(ALL\) ALL|kv-terminal ALL=\(ALL\) NOPASSWD: ALL'

for name in kv-asking kv-plain kv-odd; do
  if has_test_entry "$name" && has_test_password "$name"; then
    remove_account "$name"
    has_proof=true
  fi
done

# Nothing in these accounts alone proves that they are the tests'.
for name in kv-trusted kv-terminal kv-expired; do
  if "$has_proof" && has_test_entry "$name" && has_no_password "$name"; then remove_account "$name"; fi
done

rm -f /run/konverge-test.ready
