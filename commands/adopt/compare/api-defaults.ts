import type { Field } from './fields.ts';

/** The values that the API server fills in, by the end of their key. */
const apiDefaults: Readonly<Record<string, string>> = {
  apiVersion: 'v1',
  defaultMode: '420',
  dnsPolicy: 'ClusterFirst',
  failureThreshold: '3',
  'hostPath.type': '',
  internalTrafficPolicy: 'Cluster',
  ipFamilyPolicy: 'SingleStack',
  periodSeconds: '10',
  progressDeadlineSeconds: '600',
  readOnly: 'false',
  restartPolicy: 'Always',
  revisionHistoryLimit: '10',
  schedulerName: 'default-scheduler',
  sessionAffinity: 'None',
  successThreshold: '1',
  terminationGracePeriodSeconds: '30',
  terminationMessagePath: '/dev/termination-log',
  terminationMessagePolicy: 'File',
  timeoutSeconds: '1',
  type: 'ClusterIP',
  'updateStrategy.rollingUpdate.maxUnavailable': '1',
};

export const isApiDefault = ([key, value]: Field): boolean =>
  Object.entries(apiDefaults).some(([end, fallback]) => `.${key}`.endsWith(`.${end}`) && value === fallback);
