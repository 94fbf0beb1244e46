import { type Script, sh } from '../../index.ts';

/**
 * Ends the script with kubeadm's own words when it does not know a field of `$d/config.yaml`, such as a misspelt one of the kubelet:
 * `init` and `join` only warn of these, and leave them out. kubeadm has this question since 1.26.
 */
export const validateKubeadmConfig: Script = sh`
if kubeadm config validate --help 2>/dev/null | grep -q 'config validate'; then
  kubeadm config validate --config "$d/config.yaml" >"$d/log" 2>&1 </dev/null || { tail -n 20 "$d/log" >&2; exit 65; }
fi`;
