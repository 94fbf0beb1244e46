// The flags, feature gates, admission plugins and configuration fields of Kubernetes since 1.29, in the notation of
// name-table.ts. scripts/name-tables.ts rewrites this file for each minor version.

export const newestMinor = 38;

export const nameLists = {
  commonFlags: {
    boolean: `contention-profiling log-json-split-stream log-text-split-stream>=30`,
    duration: `authentication-token-webhook-cache-ttl authorization-webhook-cache-authorized-ttl
      authorization-webhook-cache-unauthorized-ttl log-flush-frequency`,
    integer: `v`,
    text: `cert-dir client-ca-file feature-gates log-json-info-buffer-size log-text-info-buffer-size>=30 logging-format
      tls-cert-file tls-cipher-suites tls-min-version tls-private-key-file version vmodule`,
  },
  controlPlaneFlags: {
    address: `bind-address`,
    boolean: `disable-http2-serving>=31 permit-address-sharing permit-port-sharing profiling`,
    integer: `http2-max-streams-per-connection secure-port`,
    text: `allow-metric-labels allow-metric-labels-manifest disabled-metrics emulated-version>=31
      min-compatibility-version>=35 requestheader-allowed-names requestheader-client-ca-file
      requestheader-extra-headers-prefix requestheader-group-headers requestheader-uid-headers>=32
      requestheader-username-headers show-hidden-metrics-for-version tls-curve-preferences>=36 tls-sni-cert-key`,
  },
  controllerFlags: {
    boolean: `authentication-skip-lookup authentication-tolerate-lookup-failure leader-elect`,
    duration: `leader-elect-lease-duration leader-elect-renew-deadline leader-elect-retry-period`,
    integer: `kube-api-burst`,
    number: `kube-api-qps`,
    text: `authentication-kubeconfig authorization-always-allow-paths authorization-kubeconfig kube-api-content-type
      kubeconfig leader-elect-resource-lock leader-elect-resource-name leader-elect-resource-namespace master`,
  },
  apiServerFlags: {
    address: `advertise-address`,
    boolean: `aggregator-reject-forwarding-redirect allow-privileged anonymous-auth audit-log-batch-throttle-enable
      audit-log-compress audit-log-truncate-enabled audit-webhook-batch-throttle-enable
      audit-webhook-truncate-enabled emulation-forward-compatible>=33 enable-aggregator-routing
      enable-bootstrap-token-auth enable-endpoint-load-metrics>=38 enable-garbage-collector enable-logs-handler
      enable-priority-and-fairness encryption-provider-config-automatic-reload
      runtime-config-emulation-forward-compatible>=33 service-account-extend-token-expiration service-account-lookup
      shutdown-send-retry-after watch-cache`,
    duration: `audit-log-batch-max-wait audit-webhook-batch-initial-backoff audit-webhook-batch-max-wait
      audit-webhook-initial-backoff coordinated-leadership-lease-duration>=34
      coordinated-leadership-renew-deadline>=34 coordinated-leadership-retry-period>=34 etcd-compaction-interval
      etcd-count-metric-poll-period etcd-db-metric-poll-interval etcd-healthcheck-timeout etcd-readycheck-timeout
      event-ttl kubelet-timeout livez-grace-period request-timeout service-account-max-token-expiration
      shutdown-delay-duration shutdown-watch-termination-grace-period storage-initialization-timeout>=31`,
    integer: `apiserver-count audit-log-batch-buffer-size audit-log-batch-max-size audit-log-batch-throttle-burst
      audit-log-maxage audit-log-maxbackup audit-log-maxsize audit-log-truncate-max-batch-size
      audit-log-truncate-max-event-size audit-webhook-batch-buffer-size audit-webhook-batch-max-size
      audit-webhook-batch-throttle-burst audit-webhook-truncate-max-batch-size audit-webhook-truncate-max-event-size
      default-not-ready-toleration-seconds default-unreachable-toleration-seconds default-watch-cache-size
      delete-collection-workers kubelet-port kubelet-read-only-port kubernetes-service-node-port
      lease-reuse-duration-seconds max-connection-bytes-per-sec max-mutating-requests-inflight max-requests-inflight
      min-request-timeout watch-cache-max-events>=38`,
    number: `audit-log-batch-throttle-qps audit-webhook-batch-throttle-qps goaway-chance`,
    text: `admission-control admission-control-config-file api-audiences audit-log-format audit-log-mode audit-log-path
      audit-log-version audit-policy-file audit-webhook-config-file audit-webhook-mode audit-webhook-version
      authentication-config authentication-token-webhook-config-file authentication-token-webhook-version
      authorization-config authorization-mode authorization-policy-file authorization-webhook-config-file
      authorization-webhook-version cloud-config<33 cloud-provider<33 cloud-provider-gce-l7lb-src-cidrs<31
      cloud-provider-gce-lb-src-cidrs<31 cors-allowed-origins debug-socket-path disable-admission-plugins
      disable-pod-subresources>=38 egress-selector-config-file enable-admission-plugins encryption-provider-config
      endpoint-reconciler-type etcd-cafile etcd-certfile etcd-keyfile etcd-prefix etcd-servers etcd-servers-overrides
      external-hostname kubelet-certificate-authority kubelet-client-certificate kubelet-client-key
      kubelet-preferred-address-types oidc-ca-file oidc-client-id oidc-groups-claim oidc-groups-prefix
      oidc-issuer-url oidc-required-claim oidc-signing-algs oidc-username-claim oidc-username-prefix
      peer-advertise-ip peer-advertise-port peer-ca-file proxy-client-cert-file proxy-client-key-file runtime-config
      service-account-issuer service-account-jwks-uri service-account-key-file service-account-signing-endpoint>=32
      service-account-signing-key-file service-cluster-ip-range service-node-port-range storage-backend
      storage-compression-config>=38 storage-media-type strict-transport-security-directives token-auth-file
      tracing-config-file watch-cache-sizes`,
  },
  controllerManagerFlags: {
    boolean: `allocate-node-cidrs allow-untagged-cloud configure-cloud-routes disable-attach-detach-reconcile-sync
      disable-force-detach-on-timeout>=30 enable-dynamic-provisioning enable-garbage-collector
      enable-hostpath-provisioner enable-leader-migration use-service-account-credentials
      volume-host-allow-local-loopback<31`,
    duration: `attach-detach-reconcile-sync-period cluster-signing-duration controller-shutdown-timeout>=35
      controller-start-interval endpoint-updates-batch-period endpointslice-updates-batch-period
      horizontal-pod-autoscaler-cpu-initialization-period horizontal-pod-autoscaler-downscale-delay<31
      horizontal-pod-autoscaler-downscale-stabilization horizontal-pod-autoscaler-initial-readiness-delay
      horizontal-pod-autoscaler-sync-period horizontal-pod-autoscaler-upscale-delay<31
      leader-elect-recovery-deadline>=38 legacy-service-account-token-clean-up-period min-resync-period
      mirroring-endpointslice-updates-batch-period namespace-sync-period node-monitor-grace-period
      node-monitor-period node-startup-grace-period node-sync-period pvclaimbinder-sync-period
      resource-quota-sync-period route-reconciliation-period`,
    integer: `concurrent-cron-job-syncs concurrent-daemonset-syncs>=32 concurrent-deployment-syncs
      concurrent-device-taint-eviction-syncs>=35 concurrent-disruption-syncs>=37 concurrent-endpoint-syncs
      concurrent-ephemeralvolume-syncs concurrent-eviction-request-syncs>=38 concurrent-gc-syncs
      concurrent-horizontal-pod-autoscaler-syncs concurrent-imperative-eviction-responder-syncs>=38
      concurrent-job-syncs concurrent-namespace-syncs concurrent-rc-syncs concurrent-replicaset-syncs
      concurrent-resource-quota-syncs concurrent-resourceclaim-syncs>=36 concurrent-service-endpoint-syncs
      concurrent-service-syncs<37 concurrent-serviceaccount-token-syncs concurrent-statefulset-syncs
      concurrent-ttl-after-finished-syncs concurrent-validating-admission-policy-status-syncs
      large-cluster-size-threshold max-endpoints-per-slice mirroring-concurrent-service-endpoint-syncs
      mirroring-max-endpoints-per-subset node-cidr-mask-size node-cidr-mask-size-ipv4 node-cidr-mask-size-ipv6
      pv-recycler-increment-timeout-nfs pv-recycler-minimum-timeout-hostpath pv-recycler-minimum-timeout-nfs
      pv-recycler-timeout-increment-hostpath terminated-pod-gc-threshold`,
    number: `horizontal-pod-autoscaler-tolerance node-eviction-rate secondary-node-eviction-rate unhealthy-zone-threshold`,
    text: `cidr-allocator-type cloud-config cloud-provider cloud-provider-gce-lb-src-cidrs<31 cluster-cidr
      cluster-domain>=38 cluster-name cluster-signing-cert-file cluster-signing-key-file
      cluster-signing-kube-apiserver-client-cert-file cluster-signing-kube-apiserver-client-key-file
      cluster-signing-kubelet-client-cert-file cluster-signing-kubelet-client-key-file
      cluster-signing-kubelet-serving-cert-file cluster-signing-kubelet-serving-key-file
      cluster-signing-legacy-unknown-cert-file cluster-signing-legacy-unknown-key-file controllers
      external-cloud-volume-plugin flex-volume-plugin-dir leader-migration-config
      pv-recycler-pod-template-filepath-hostpath pv-recycler-pod-template-filepath-nfs root-ca-file
      service-account-private-key-file service-cluster-ip-range service-serving-signer-cert>=38
      service-serving-signer-key>=38 service-serving-trust-bundle>=38 volume-host-cidr-denylist<31`,
  },
  schedulerFlags: {
    duration: `pod-max-in-unschedulable-pods-duration`,
    text: `config write-config-to`,
  },
  kubeletFlags: {
    address: `address healthz-bind-address`,
    boolean: `anonymous-auth authentication-token-webhook cgroups-per-qos cpu-cfs-quota enable-controller-attach-detach
      enable-debugging-handlers enable-load-reader<37 enable-server exit-on-lock-contention
      experimental-allocatable-ignore-eviction fail-cgroupv1>=31 fail-swap-on keep-terminated-pod-volumes<31
      kernel-memcg-notification local-storage-capacity-isolation log-cadvisor-usage<37 make-iptables-util-chains
      protect-kernel-defaults register-node register-schedulable<34 rotate-certificates rotate-server-certificates
      runonce seccomp-default serialize-image-pulls storage-driver-secure<37`,
    duration: `cpu-cfs-quota-period cpu-manager-reconcile-period eviction-pressure-transition-period file-check-frequency
      global-housekeeping-interval<37 housekeeping-interval http-check-frequency minimum-container-ttl-duration
      minimum-image-ttl-duration node-status-update-frequency runtime-request-timeout
      storage-driver-buffer-duration<37 streaming-connection-idle-timeout sync-frequency volume-stats-agg-period`,
    integer: `application-metrics-count-limit<37 container-log-max-files event-burst event-qps eviction-max-pod-grace-period
      healthz-port image-gc-high-threshold image-gc-low-threshold iptables-drop-bit<31 iptables-masquerade-bit<31
      kube-api-burst kube-api-qps max-open-files max-pods maximum-dead-containers
      maximum-dead-containers-per-container node-status-max-images oom-score-adj pod-max-pids pods-per-core port
      read-only-port registry-burst registry-qps`,
    pairs: `cpu-manager-policy-options eviction-minimum-reclaim eviction-soft-grace-period kube-reserved qos-reserved
      system-reserved topology-manager-policy-options`,
    text: `allowed-unsafe-sysctls authorization-mode azure-container-registry-config<30 boot-id-file<37
      bootstrap-kubeconfig cgroup-driver cgroup-root cloud-config<34 cloud-provider cluster-dns cluster-domain config
      config-dir container-hints<37 container-log-max-size container-runtime-endpoint containerd<37
      containerd-namespace<37 cpu-manager-policy enforce-node-allocatable event-storage-age-limit<37
      event-storage-event-limit<37 eviction-hard eviction-soft experimental-mounter-path hairpin-mode
      hostname-override image-credential-provider-bin-dir image-credential-provider-config image-service-endpoint
      kube-api-content-type kube-reserved-cgroup kubeconfig kubelet-cgroups lock-file machine-id-file<37 manifest-url
      manifest-url-header memory-manager-policy node-ip node-labels pod-cidr pod-infra-container-image<35
      pod-manifest-path provider-id register-with-taints reserved-cpus reserved-memory resolv-conf root-dir
      runtime-cgroups storage-driver-db<37 storage-driver-host<37 storage-driver-password<37 storage-driver-table<37
      storage-driver-user<37 system-cgroups system-reserved-cgroup topology-manager-policy topology-manager-scope
      volume-plugin-dir`,
  },
  featureGates: {
    gate: `APIListChunking<33 APIPriorityAndFairness<31 APIResponseCompression APISelfSubjectReview<30 APIServerIdentity
      APIServerTracing<37 APIServerWebhookAuthenticationToken>=37 APIServingWithRoutine>=30
      AdmissionWebhookMatchConditions<33 AggregatedDiscoveryEndpoint<33 AggregatedDiscoveryRemoveBetaType>=33<38
      AllAlpha AllBeta AllocatorPoolBufferCap>=38 AllowDNSOnlyNodeCSR>=31
      AllowInsecureKubeletCertificateSigningRequests>=31 AllowOverwriteTerminationGracePeriodSeconds>=32<38
      AllowParsingUserUIDFromCertAuth>=33 AllowServiceExternalIPs>=36 AllowServiceLBStatusOnNonLB<35
      AllowUnsafeMalformedObjectDeletion>=32 AnonymousAuthConfigurableEndpoints>=31<37 AnyVolumeDataSource<37
      AppArmor<33 AppArmorFields>=30<33 AtomicFIFO>=36 AtomicWriteVolumeUserFields>=37
      AuthorizeNodeWithSelectors>=31<37 AuthorizePodWebsocketUpgradeCreatePermission>=35
      AuthorizeWithSelectors>=31<37 BtreeWatchCache>=32<37 CBORServingAndStorage>=32 CPUManager<33
      CPUManagerPolicyAlphaOptions CPUManagerPolicyBetaOptions CPUManagerPolicyOptions
      CRDObservedGenerationTracking>=35 CRDValidationRatcheting<38 CRIListStreaming>=36 CSIControllerGetNodeInfo>=38
      CSIGlobalMountReconstruction>=38 CSIMigrationAzureFile<30 CSIMigrationPortworx<36 CSIMigrationRBD<31
      CSINodeExpandSecret<31 CSIServiceAccountTokenSecrets>=35 CSIVolumeHealth CertificateSigningRequestMLDSA>=38
      CgroupNamespacesSupport>=38 CgroupOptions>=38 ChangeContainerStatusOnKubeletRestart>=35
      ClearingNominatedNodeNameAfterBinding>=34 ClientsAllowCARotation>=36 ClientsAllowCBOR>=32
      ClientsAllowConnectionPool>=38 ClientsAllowConnectionPoolFailureAvoidance>=38 ClientsAllowTLSCacheGC>=36
      ClientsPreferCBOR>=32 CloudControllerManagerWatchBasedRoutesReconciliation>=35 CloudControllerManagerWebhook
      CloudDualStackNodeIPs<32 CloudNodeAdditionalLabelsReconciliation>=38 ClusterTrustBundle
      ClusterTrustBundleProjection ComponentFlagz>=32 ComponentSLIs<35 ComponentStatusz>=32 CompositePodGroup>=37
      ConcurrentWatchObjectDecode>=31 ConditionalAuthorization>=38 ConsistentGetFromCache>=38
      ConsistentHTTPGetHandlers<31 ConsistentListFromCache<37 ConsistentListFromCacheSkipTimeoutFallback>=37
      ConstrainedImpersonation>=35 ContainerCheckpoint ContainerRestartRules>=34 ContainerScopedProbes>=38
      ContainerStopSignals>=33 ContextualLogging ControllerManagerReleaseLeaderElectionLockOnExit>=36
      CoordinatedLeaderElection>=31 CronJobsScheduledAnnotation<35 CrossNamespaceVolumeDataSource
      CustomCPUCFSQuotaPeriod CustomResourceFieldSelectors>=30<38 CustomResourceValidationExpressions<31
      DRAAdminAccess>=32 DRAConsumableCapacity>=34 DRAControlPlaneController>=31<32 DRADerivedAttributes>=37
      DRADeviceBindingConditions>=34 DRADeviceCompatibilityGroups>=37 DRADeviceTaintRules>=35 DRADeviceTaints>=33
      DRAExtendedResource>=34 DRAExtendedResourceCapacity>=38 DRAFractionalCapacityRange>=37
      DRAListTypeAttributes>=36 DRANodeAllocatableResources>=36 DRAOptionalNodeOperations>=37
      DRAPartitionableDevices>=33 DRAPartitionableDevicesType>=37 DRAPreemption>=38 DRAPrioritizedList>=33
      DRAResourceClaimDeviceStatus>=32 DRAResourceClaimGranularStatusAuthorization>=36 DRAResourcePoolStatus>=36
      DRASchedulerFilterTimeout>=34 DRASharedConsumableCapacity>=38 DRAWorkloadResourceClaims>=36
      DeclarativeValidation>=33 DeclarativeValidationBeta>=36 DeclarativeValidationTakeover>=33
      DefaultHostNetworkHostPortsInPodTemplates<31 DefaultPodSysctls>=37 DeploymentReplicaSetTerminatingReplicas>=33
      DetectCacheInconsistency>=34 DevicePluginCDIDevices<34 DisableAllocatorDualWrite>=31<38
      DisableCPUQuotaWithExclusiveCPUs>=33 DisableCloudProviders<33 DisableKubeletCloudCredentialProviders<33
      DisableNodeKubeProxyVersion DynamicContainers>=38 DynamicNodeLocalEphemeralVolumes>=38
      DynamicResourceAllocation<38 EfficientWatchResumption<33 ElasticIndexedJob<34 EmptyDirVolumeMode>=37
      EnvFiles>=34 EtcdRangeStream>=37 EventedPLEG EvictionRequestAPI>=37 ExcludeAdmissionWebhookVirtualResources>=37
      ExecProbeTimeout<38 ExpandedDNSConfig<30 ExperimentalHostUserNamespaceDefaulting<30
      ExtendWebSocketsToKubelet>=36 ExternalServiceAccountTokenSigner>=32 GRPCContainerProbeTLS>=37
      GangScheduling>=35<37 GenericWorkload>=35 GitRepoVolumeDriver>=33 GracefulNodeShutdown
      GracefulNodeShutdownBasedOnPodPriority H2CContainerProbe>=37 HPAConfigurableTolerance>=33
      HPAContainerMetrics<32 HPAGeneration>=37 HPAOptimizedSelectorStore>=37 HPAScaleToZero HonorPVReclaimPolicy<36
      HostnameOverride>=34 HugepageAwareEviction>=37 IPTablesOwnershipCleanup<30 ImageMaximumGCAge ImageVolume>=31
      ImageVolumeWithDigest>=36 InOrderInformers>=33 InOrderInformersBatchProcess>=35 InPlaceNodeResourceResize>=38
      InPlacePodLevelResourcesVerticalScaling>=35 InPlacePodVerticalScaling<38
      InPlacePodVerticalScalingAllocatedStatus>=32<36 InPlacePodVerticalScalingExclusiveCPUs>=32
      InPlacePodVerticalScalingExclusiveMemory>=34 InPlacePodVerticalScalingInitContainers>=36
      InPlacePodVerticalScalingMemoryBackedVolumes>=37 InPlacePodVerticalScalingSchedulerPreemption>=37
      InTreePluginAWSUnregister<31 InTreePluginAzureDiskUnregister<31 InTreePluginAzureFileUnregister<31
      InTreePluginGCEUnregister<31 InTreePluginOpenStackUnregister<31 InTreePluginPortworxUnregister<36
      InTreePluginRBDUnregister<31 InTreePluginvSphereUnregister<31 InformerResourceVersion>=30
      InterPodAffinityHostnameFastPath>=37 JobBackoffLimitPerIndex<37 JobManagedBy>=30<38 JobPodFailurePolicy<33
      JobPodReplacementPolicy<37 JobReadyPods<31 JobSuccessPolicy>=30<37 KMSv1 KMSv2<32 KMSv2KDF<32
      KubeAPIServerWorkloadsTrust>=38 KubeProxyDrainingTerminatingNodes<33 KubeProxyIPVS>=37
      KubeProxyNFTablesLocalhostNodePorts>=37 KubeServingCertificatesSigner>=38 KubeletAllocatedPodsEndpoint>=37
      KubeletCgroupDriverFromCRI KubeletCrashLoopBackOffMax>=32 KubeletEnsureSecretPulledImages>=33
      KubeletFineGrainedAuthz>=32 KubeletInUserNamespace KubeletPSI>=33 KubeletPodResources<30
      KubeletPodResourcesDynamicResources KubeletPodResourcesGet KubeletPodResourcesGetAllocatable<30
      KubeletPodResourcesListUseActivePods>=34 KubeletRegistrationGetOnExistsOnly>=32 KubeletSeparateDiskGC
      KubeletServiceAccountTokenForCredentialProviders>=33 KubeletTracing<38 LeaderElectionRecovery>=38
      LegacyServiceAccountTokenCleanUp<32 LegacyServiceAccountTokenTracking<30 LegacySidecarContainers>=33<34
      ListFromCacheSnapshot>=33 LoadBalancerIPMode<35 LocalStorageCapacityIsolationFSQuotaMonitoring
      LogarithmicScaleDown<37 LoggingAlphaOptions LoggingBetaOptions ManagedFieldsOptOut>=38
      ManagedFieldsOptOutClient>=38 ManifestBasedAdmissionControlConfig>=36 MatchLabelKeysInPodAffinity<38
      MatchLabelKeysInPodTopologySpread MatchLabelKeysInPodTopologySpreadSelectorMerge>=34 MaxUnavailableStatefulSet
      MemoryManager<36 MemoryQoS MinDomainsInPodTopologySpread<32 MinimizeIPTablesRestore<30
      MultiCIDRServiceAllocator<38 MutableCSINodeAllocatableCount>=33 MutablePVNodeAffinity>=35
      MutablePodResourcesForSuspendedJobs>=35 MutableSchedulingDirectivesForSuspendedJobs>=35
      MutatingAdmissionPolicy>=30 NFTablesNetlink>=37 NFTablesProxyMode<38 NativeHistograms>=36
      NetworkIsolatedPods>=38 NewVolumeManagerReconstruction<32 NodeControllerLeaseCircuitBreaker>=37
      NodeDeclaredFeatures>=35 NodeInclusionPolicyInPodTopologySpread NodeLifecycleConditions>=37 NodeLogQuery
      NodeMemoryReservationPolicy>=38 NodeOutOfServiceVolumeDetach<32 NodeSwap<38 NominatedNodeNameForExpectation>=34
      OpenAPIEnums OpenAPIV2LazyBuild>=38 OpportunisticBatching>=35 OrderedNamespaceDeletion>=32<37
      PDBUnhealthyPodEvictionPolicy<33 PLEGOnDemandRelist>=36 PerPodPIDLimit>=38
      PersistentVolumeClaimUnusedSinceTime>=36 PersistentVolumeLastPhaseTransitionTime<33 PodAndContainerStatsFromCRI
      PodCertificateMLDSA>=38 PodCertificateRequest>=34 PodDeletionCost PodDisruptionConditions<34
      PodFailurePolicyName>=38 PodGroupPreemptionPolicy>=37<38 PodHostIPs<32 PodIndexLabel<35
      PodLevelResourceManagers>=36 PodLevelResources>=32 PodLevelResourcesFixDefaulting>=37
      PodLevelResourcesFixInitContainerLimits>=38 PodLevelResourcesFixKubeletQOSClass>=37 PodLifecycleSleepAction<37
      PodLifecycleSleepActionAllowZero>=32<37 PodLogsQuerySplitStreams>=32 PodObservedGenerationTracking>=33
      PodReadyToStartContainersCondition PodSchedulingReadiness<38 PodTopologyLabelsAdmission>=33 PodsAPI>=36
      PortForwardWebsockets>=30 PreferSameTrafficDistribution>=33<38 PreventStaticPodAPIReferences>=34<37
      ProbeHostPodSecurityStandards>=34<35 ProcMountType ProxyTerminatingEndpoints<30 QOSReserved ReadWriteOncePod<31
      RecoverVolumeExpansionFailure<38 RecursiveReadOnlyMounts>=30<38 ReduceDefaultCrashLoopBackOffDecay>=33
      RelaxedDNSSearchValidation>=32<37 RelaxedEnvironmentVariableValidation>=30<38 RelaxedServiceNameValidation>=34
      ReloadKubeletClientCAFile>=36 ReloadKubeletServerCertificateFile>=31 RemainingItemCount<33
      RemoteRequestHeaderUID>=32 RemoveSelfLink<30 RequestCostAggregation>=38
      ResilientWatchCacheInitialization>=31<37 ResourceHealthStatus>=31 ResourceHealthStatusMessage>=36
      RestartAllContainersOnContainerExits>=35 RetryGenerateName>=30<37 RotateKubeletServerCertificate
      RuntimeClassInImageCriApi SELinuxChangePolicy>=32 SELinuxMount>=30 SELinuxMountReadWriteOncePod
      SchedulerAsyncAPICalls>=34 SchedulerAsyncPreemption>=32 SchedulerPopFromBackoffQ>=33
      SchedulerPreQueueingHints>=37 SchedulerQueueingHints<37 SecurityContextDeny<30 SecurityProfileOCI>=38
      SeparateCacheWatchRPC SeparateTaintEvictionController<38 ServerSideApply<32 ServerSideFieldValidation<32
      ServiceAccountNodeAudienceRestriction>=32 ServiceAccountTokenJTI<38 ServiceAccountTokenMLDSA>=38
      ServiceAccountTokenNodeBinding<38 ServiceAccountTokenNodeBindingValidation<38 ServiceAccountTokenPodNodeInfo<38
      ServiceCIDRStatusFieldWiping>=36 ServiceNodePortStaticSubrange<31 ServiceTrafficDistribution>=30<36
      ShardedListAndWatch>=36 SidecarContainers<37 SizeBasedListCostEstimate>=34 SizeMemoryBackedVolumes<35
      SkipReadOnlyValidationGCE<31 StableLoadBalancerNodeSet<32 StaleControllerConsistencyDaemonSet>=36
      StaleControllerConsistencyHPA>=37 StaleControllerConsistencyJob>=36 StaleControllerConsistencyReplicaSet>=36
      StaleControllerConsistencyStatefulSet>=36 StatefulSetAutoDeletePVC<35 StatefulSetRecreateStrategy>=37
      StatefulSetSemanticRevisionComparison>=34 StatefulSetStartOrdinal<34 StorageCapacityScoring>=33
      StorageNamespaceIndex>=30 StorageVersionAPI StorageVersionHash StorageVersionMigrator>=30
      StreamingCollectionEncodingToJSON>=33<37 StreamingCollectionEncodingToProtobuf>=33<37
      StrictCostEnforcementForVAP>=30<35 StrictCostEnforcementForWebhooks>=30<35 StrictIPCIDRValidation>=33
      StructuredAuthenticationConfiguration<37 StructuredAuthenticationConfigurationEgressSelector>=34
      StructuredAuthenticationConfigurationJWKSMetrics>=35 StructuredAuthorizationConfiguration<36
      SupplementalGroupsPolicy>=31<38 SystemdWatchdog>=32<38 TaintTolerationComparisonOperators>=35
      TokenRequestServiceAccountUIDValidation>=34 TopologyAwareHints<36 TopologyAwareWorkloadScheduling>=36
      TopologyManagerPolicyAlphaOptions TopologyManagerPolicyBetaOptions TopologyManagerPolicyOptions
      TranslateStreamCloseWebsocketRequests UnauthenticatedHTTP2DOSMitigation UnknownVersionInteroperabilityProxy
      UnlockWhileProcessingFIFO>=36 UserNamespacesHostNetworkSupport>=35 UserNamespacesPodSecurityStandards<35
      UserNamespacesSupport ValidatingAdmissionPolicy<32 VolumeAttributesClass VolumeBindMountOptions>=37
      VolumeCapacityPriority<33 VolumeLimitScaling>=35 WatchBookmark<33 WatchCacheInitializationPostStartHook>=31
      WatchCacheStallResume>=38 WatchFromStorageWithoutPrevKV>=38 WatchFromStorageWithoutResourceVersion<36 WatchList
      WatchListClient>=30 WatchListClientConcurrentDecoding>=38 WatchListCompression>=37
      WebhookRoundTripLoadBalancing>=37 WinDSR<38 WinOverlay<38 WindowsCPUAndMemoryAffinity>=32
      WindowsGracefulNodeShutdown>=32 WindowsHostNetwork<38 WorkloadAwarePreemption>=36<37 WorkloadControlledSwap>=38
      WorkloadWithDeployment>=38 WorkloadWithJob>=36 ZeroLimitedNominalConcurrencyShares<32`,
  },
  lockedGates: {
    false: `AllowOverwriteTerminationGracePeriodSeconds>=35 AllowServiceLBStatusOnNonLB>=32
      DeclarativeValidationTakeover>=37 ExperimentalHostUserNamespaceDefaulting GitRepoVolumeDriver>=36
      SeparateCacheWatchRPC>=36 WatchFromStorageWithoutResourceVersion>=33`,
    true: `APIListChunking APIPriorityAndFairness APISelfSubjectReview APIServerTracing>=34
      AdmissionWebhookMatchConditions>=30 AggregatedDiscoveryEndpoint>=30 AggregatedDiscoveryRemoveBetaType>=35
      AnonymousAuthConfigurableEndpoints>=34 AnyVolumeDataSource>=33 AppArmor>=31 AppArmorFields>=31
      AuthorizeNodeWithSelectors>=34 AuthorizePodWebsocketUpgradeCreatePermission>=38 AuthorizeWithSelectors>=34
      BtreeWatchCache>=33 CPUManager CPUManagerPolicyOptions>=33 CRDValidationRatcheting>=33 CSIMigrationAzureFile
      CSIMigrationPortworx>=33 CSINodeExpandSecret CSIServiceAccountTokenSecrets>=36 CloudDualStackNodeIPs>=30
      ComponentSLIs>=32 ConsistentHTTPGetHandlers>=30 ConsistentListFromCache>=34 CronJobsScheduledAnnotation>=32
      CustomResourceFieldSelectors>=32 CustomResourceValidationExpressions DRAAdminAccess>=36
      DRADeviceBindingConditions>=38 DRADeviceTaintRules>=38 DRADeviceTaints>=38 DRAExtendedResource>=37
      DRAPartitionableDevices>=38 DRAPrioritizedList>=37 DRAResourceClaimDeviceStatus>=37 DeclarativeValidation>=36
      DevicePluginCDIDevices>=31 DisableAllocatorDualWrite>=35 DisableCPUQuotaWithExclusiveCPUs>=37
      DisableCloudProviders>=31 DisableKubeletCloudCredentialProviders>=31 DisableNodeKubeProxyVersion>=36
      DynamicResourceAllocation>=35 EfficientWatchResumption ElasticIndexedJob>=31 ExecProbeTimeout>=35
      ExpandedDNSConfig ExtendWebSocketsToKubelet>=38 ExternalServiceAccountTokenSigner>=36
      HPAConfigurableTolerance>=37 HPAContainerMetrics>=30 HPAGeneration>=38 HonorPVReclaimPolicy>=33
      HostnameOverride>=37 IPTablesOwnershipCleanup ImageMaximumGCAge>=35 ImageVolume>=36 InOrderInformers>=36
      InPlacePodLevelResourcesVerticalScaling>=38 InPlacePodVerticalScaling>=35
      InPlacePodVerticalScalingInitContainers>=37 JobBackoffLimitPerIndex>=33 JobManagedBy>=35
      JobPodFailurePolicy>=31 JobPodReplacementPolicy>=34 JobReadyPods JobSuccessPolicy>=33 KMSv2 KMSv2KDF
      KubeProxyDrainingTerminatingNodes>=31 KubeletCgroupDriverFromCRI>=34 KubeletFineGrainedAuthz>=36 KubeletPSI>=36
      KubeletPodResources KubeletPodResourcesDynamicResources>=36 KubeletPodResourcesGet>=36
      KubeletPodResourcesGetAllocatable KubeletTracing>=34 LegacyServiceAccountTokenCleanUp>=30
      LegacyServiceAccountTokenTracking LoadBalancerIPMode>=32 LogarithmicScaleDown>=31
      MatchLabelKeysInPodAffinity>=33 MemoryManager>=32 MinDomainsInPodTopologySpread>=30 MinimizeIPTablesRestore
      MultiCIDRServiceAllocator>=34 MutableCSINodeAllocatableCount>=36 NFTablesProxyMode>=33
      NewVolumeManagerReconstruction>=30 NodeDeclaredFeatures>=37 NodeInclusionPolicyInPodTopologySpread>=33
      NodeLogQuery>=36 NodeOutOfServiceVolumeDetach NodeSwap>=34 OrderedNamespaceDeletion>=34
      PDBUnhealthyPodEvictionPolicy>=31 PLEGOnDemandRelist>=37 PersistentVolumeLastPhaseTransitionTime>=31
      PodCertificateRequest>=38 PodDisruptionConditions>=31 PodHostIPs>=30 PodIndexLabel>=32 PodLevelResources>=38
      PodLevelResourcesFixDefaulting>=38 PodLevelResourcesFixKubeletQOSClass>=38 PodLifecycleSleepAction>=34
      PodLifecycleSleepActionAllowZero>=34 PodObservedGenerationTracking>=35 PodReadyToStartContainersCondition>=37
      PodSchedulingReadiness>=30 PortForwardWebsockets>=38 PreferSameTrafficDistribution>=35
      ProbeHostPodSecurityStandards>=34 ProcMountType>=36 ProxyTerminatingEndpoints ReadWriteOncePod
      RecoverVolumeExpansionFailure>=34 RecursiveReadOnlyMounts>=33 RelaxedDNSSearchValidation>=34
      RelaxedEnvironmentVariableValidation>=34 RelaxedServiceNameValidation>=37 RemainingItemCount RemoveSelfLink
      ResilientWatchCacheInitialization>=34 RetryGenerateName>=32 SELinuxChangePolicy>=36
      SELinuxMountReadWriteOncePod>=36 SchedulerQueueingHints>=34 SeparateTaintEvictionController>=34 ServerSideApply
      ServerSideFieldValidation ServiceAccountTokenJTI>=32 ServiceAccountTokenNodeBinding>=33
      ServiceAccountTokenNodeBindingValidation>=32 ServiceAccountTokenPodNodeInfo>=32 ServiceNodePortStaticSubrange
      ServiceTrafficDistribution>=33 SidecarContainers>=33 SizeMemoryBackedVolumes>=32 StableLoadBalancerNodeSet>=30
      StatefulSetAutoDeletePVC>=32 StatefulSetStartOrdinal>=31 StreamingCollectionEncodingToJSON>=34
      StreamingCollectionEncodingToProtobuf>=34 StrictCostEnforcementForVAP>=32 StrictCostEnforcementForWebhooks>=32
      StrictIPCIDRValidation>=38 StructuredAuthenticationConfiguration>=34 StructuredAuthorizationConfiguration>=32
      SupplementalGroupsPolicy>=35 SystemdWatchdog>=35 TopologyAwareHints>=33 TopologyManagerPolicyOptions>=36
      TranslateStreamCloseWebsocketRequests>=38 UserNamespacesSupport>=36 ValidatingAdmissionPolicy>=30
      VolumeAttributesClass>=36 WatchBookmark WatchCacheInitializationPostStartHook>=37 WatchList>=38
      WatchListClient>=38 WinDSR>=34 WinOverlay>=34 ZeroLimitedNominalConcurrencyShares>=30`,
  },
  admissionPlugins: {
    plugin: `AlwaysAdmit AlwaysDeny AlwaysPullImages AuthorizationConditionsEnforcer>=38 CertificateApproval
      CertificateSigning CertificateSubjectRestriction ClusterTrustBundleAttest DefaultIngressClass
      DefaultStorageClass DefaultTolerationSeconds DenyServiceExternalIPs EventRateLimit ExtendedResourceToleration
      ImagePolicyWebhook JobValidation>=36<37 LimitPodHardAntiAffinityTopology LimitRanger
      MutatingAdmissionPolicy>=32 MutatingAdmissionWebhook NamespaceAutoProvision NamespaceExists NamespaceLifecycle
      NodeDeclaredFeatureValidator>=35 NodeRestriction OwnerReferencesPermissionEnforcement
      PersistentVolumeClaimResize PersistentVolumeLabel<31 PodGroupProtection>=36 PodGroupWorkloadExists>=36<37
      PodNodeSelector PodResizeValidator>=36 PodSecurity PodSecurityPolicy<25 PodTolerationRestriction
      PodTopologyLabels>=33 Priority ResourceQuota RuntimeClass SecurityContextDeny<30 ServiceAccount
      StorageObjectInUseProtection TaintNodesByCondition ValidatingAdmissionPolicy ValidatingAdmissionWebhook`,
  },
  commonFields: {
    integer: `logging.verbosity oomScoreAdj`,
    other: `featureGates logging.flushFrequency logging.options logging.vmodule`,
    section: `logging`,
    text: `apiVersion healthzBindAddress kind logging.format showHiddenMetricsForVersion`,
  },
  kubeletFields: {
    boolean: `authentication.anonymous.enabled authentication.webhook.enabled cgroupsPerQOS cpuCFSQuota
      enableContentionProfiling enableControllerAttachDetach enableDebugFlagsHandler enableDebuggingHandlers
      enableProfilingHandler enableServer enableSystemLogHandler enableSystemLogQuery failCgroupV1>=31 failSwapOn
      kernelMemcgNotification localStorageCapacityIsolation makeIPTablesUtilChains mergeDefaultEvictionSettings>=33
      protectKernelDefaults registerNode rotateCertificates runOnce seccompDefault serializeImagePulls
      serverTLSBootstrap singleProcessOOMKill>=32`,
    duration: `authentication.webhook.cacheTTL authorization.webhook.cacheAuthorizedTTL
      authorization.webhook.cacheUnauthorizedTTL containerLogMonitorInterval>=30 cpuCFSQuotaPeriod
      cpuManagerReconcilePeriod crashLoopBackOff.maxContainerRestartPeriod evictionPressureTransitionPeriod
      fileCheckFrequency httpCheckFrequency imageMaximumGCAge imageMinimumGCAge nodeStatusReportFrequency
      nodeStatusUpdateFrequency runtimeRequestTimeout shutdownGracePeriod shutdownGracePeriodCriticalPods
      streamingConnectionIdleTimeout syncFrequency volumeStatsAggPeriod`,
    integer: `containerLogMaxFiles containerLogMaxWorkers>=30 eventBurst eventRecordQPS evictionMaxPodGracePeriod healthzPort
      imageGCHighThresholdPercent imageGCLowThresholdPercent iptablesDropBit iptablesMasqueradeBit kubeAPIBurst
      kubeAPIQPS maxOpenFiles maxParallelImagePulls maxPods nodeLeaseDurationSeconds nodeStatusMaxImages podPidsLimit
      podsPerCore port readOnlyPort registryBurst registryPullQPS tracing.samplingRatePerMillion
      userNamespaces.idsPerPod`,
    list: `allowedUnsafeSysctls clusterDNS enforceNodeAllocatable preloadedImagesVerificationAllowlist>=33
      registerWithTaints reservedMemory shutdownGracePeriodByPodPriority tlsCipherSuites tlsCurvePreferences>=36`,
    number: `memoryThrottlingFactor`,
    other: `staticPodURLHeader`,
    pairs: `cpuManagerPolicyOptions defaultPodSysctls>=37 evictionHard evictionMinimumReclaim evictionSoft
      evictionSoftGracePeriod kubeReserved qosReserved systemReserved topologyManagerPolicyOptions`,
    section: `authentication authentication.anonymous authentication.webhook authentication.x509 authorization
      authorization.webhook crashLoopBackOff>=32 memorySwap tracing userNamespaces>=33`,
    text: `address authentication.x509.clientCAFile authorization.mode cgroupDriver cgroupRoot
      clientCertificateKeyAlgorithm>=38 clusterDomain configMapAndSecretChangeDetectionStrategy containerLogMaxSize
      containerRuntimeEndpoint contentType cpuManagerPolicy hairpinMode imagePullCredentialsVerificationPolicy>=33
      imageServiceEndpoint kubeReservedCgroup kubeletCgroups memoryManagerPolicy memoryReservationPolicy>=36
      memorySwap.swapBehavior podCIDR podLogsDir>=30 providerID reservedSystemCPUs resolvConf
      serverCertificateKeyAlgorithm>=38 staticPodPath staticPodURL systemCgroups systemReservedCgroup tlsCertFile
      tlsMinVersion tlsPrivateKeyFile topologyManagerPolicy topologyManagerScope tracing.endpoint volumePluginDir`,
  },
  kubeProxyFields: {
    boolean: `bindAddressHardFail conntrack.tcpBeLiberal enableProfiling iptables.localhostNodePorts iptables.masqueradeAll
      ipvs.strictARP nftables.masqueradeAll windowsRunAsService>=31`,
    duration: `configSyncPeriod conntrack.tcpCloseWaitTimeout conntrack.tcpEstablishedTimeout conntrack.udpStreamTimeout
      conntrack.udpTimeout iptables.minSyncPeriod iptables.syncPeriod ipvs.minSyncPeriod ipvs.syncPeriod
      ipvs.tcpFinTimeout ipvs.tcpTimeout ipvs.udpTimeout nftables.minSyncPeriod nftables.syncPeriod`,
    integer: `clientConnection.burst conntrack.maxPerCore conntrack.min iptables.masqueradeBit nftables.masqueradeBit`,
    list: `ipvs.excludeCIDRs nodePortAddresses`,
    number: `clientConnection.qps`,
    other: `winkernel`,
    section: `clientConnection conntrack detectLocal iptables ipvs nftables`,
    text: `bindAddress clientConnection.acceptContentTypes clientConnection.contentType clientConnection.kubeconfig
      clusterCIDR detectLocal.bridgeInterface detectLocal.interfaceNamePrefix detectLocalMode hostnameOverride
      ipvs.scheduler metricsBindAddress mode portRange`,
  },
};
