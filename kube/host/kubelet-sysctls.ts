/** The kubelet sets these when it starts; with protectKernelDefaults it exits instead (pkg/kubelet/cm, setupKernelTunables). */
export const kubeletSysctls: Readonly<Record<string, number>> = {
  'vm.overcommit_memory': 1,
  'vm.panic_on_oom': 0,
  'kernel.panic': 10,
  'kernel.panic_on_oops': 1,
  'kernel.keys.root_maxkeys': 1_000_000,
  'kernel.keys.root_maxbytes': 25_000_000,
};
