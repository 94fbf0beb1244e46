import { nameTable, type ValueType } from '../../../kube/kubeadm/name-table.ts';
import { nameLists, newestMinor } from '../../../kube/kubeadm/upstream-names.ts';
import type { Vocabulary } from './names.ts';

export const kubeletFields: Vocabulary<ValueType> = {
  what: 'a field of KubeletConfiguration',
  newest: newestMinor,
  names: nameTable<ValueType>(nameLists.commonFields, nameLists.kubeletFields),
};

export const kubeProxyFields: Vocabulary<ValueType> = {
  what: 'a field of KubeProxyConfiguration',
  newest: newestMinor,
  names: nameTable<ValueType>(nameLists.commonFields, nameLists.kubeProxyFields),
};
