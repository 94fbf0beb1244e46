import { nameTable } from './name-table.ts';

// The feature gates of Kubernetes 1.29 to 1.34, from the metric kubernetes_feature_enabled. All components have the same.
// The removals in 1.35 and 1.36 are the gates that kube-scheduler rejects there.

export const featureGates = nameTable<'gate'>({
  gate: `AllAlpha AllBeta APIListChunking<33 APIPriorityAndFairness<31 APIResponseCompression
    APISelfSubjectReview<30 APIServerIdentity APIServerTracing APIServingWithRoutine>=30
    AdmissionWebhookMatchConditions<33 AggregatedDiscoveryEndpoint<33 AggregatedDiscoveryRemoveBetaType>=33
    AllAlpha AllBeta AllowDNSOnlyNodeCSR>=31 AllowInsecureKubeletCertificateSigningRequests>=31
    AllowOverwriteTerminationGracePeriodSeconds>=32 AllowParsingUserUIDFromCertAuth>=33
    AllowServiceLBStatusOnNonLB<35 AllowUnsafeMalformedObjectDeletion>=32
    AnonymousAuthConfigurableEndpoints>=31 AnyVolumeDataSource AppArmor<33 AppArmorFields>=30<33
    AuthorizeNodeWithSelectors>=31 AuthorizeWithSelectors>=31 BtreeWatchCache>=32 CBORServingAndStorage>=32
    CPUManager<33 CPUManagerPolicyAlphaOptions CPUManagerPolicyBetaOptions CPUManagerPolicyOptions
    CRDValidationRatcheting CSIMigrationAzureFile<30 CSIMigrationPortworx<36 CSIMigrationRBD<31
    CSINodeExpandSecret<31 CSIVolumeHealth ClearingNominatedNodeNameAfterBinding>=34 ClientsAllowCBOR>=32
    ClientsPreferCBOR>=32 CloudControllerManagerWebhook CloudDualStackNodeIPs<32 ClusterTrustBundle
    ClusterTrustBundleProjection ComponentFlagz>=32 ComponentSLIs<35 ComponentStatusz>=32
    ConcurrentWatchObjectDecode>=31 ConsistentHTTPGetHandlers<31 ConsistentListFromCache ContainerCheckpoint
    ContainerRestartRules>=34 ContainerStopSignals>=33 ContextualLogging CoordinatedLeaderElection>=31
    CronJobsScheduledAnnotation<35 CrossNamespaceVolumeDataSource CustomCPUCFSQuotaPeriod
    CustomResourceFieldSelectors>=30 CustomResourceValidationExpressions<31 DRAAdminAccess>=32
    DRAConsumableCapacity>=34 DRAControlPlaneController>=31<32 DRADeviceBindingConditions>=34
    DRADeviceTaints>=33 DRAExtendedResource>=34 DRAPartitionableDevices>=33 DRAPrioritizedList>=33
    DRAResourceClaimDeviceStatus>=32 DRASchedulerFilterTimeout>=34 DeclarativeValidation>=33
    DeclarativeValidationTakeover>=33 DefaultHostNetworkHostPortsInPodTemplates<31
    DeploymentReplicaSetTerminatingReplicas>=33 DetectCacheInconsistency>=34 DevicePluginCDIDevices<34
    DisableAllocatorDualWrite>=31 DisableCPUQuotaWithExclusiveCPUs>=33 DisableCloudProviders<33
    DisableKubeletCloudCredentialProviders<33 DisableNodeKubeProxyVersion DynamicResourceAllocation
    EfficientWatchResumption<33 ElasticIndexedJob<34 EnvFiles>=34 EventedPLEG ExecProbeTimeout
    ExpandedDNSConfig<30 ExperimentalHostUserNamespaceDefaulting<30 ExternalServiceAccountTokenSigner>=32
    GitRepoVolumeDriver>=33 GracefulNodeShutdown GracefulNodeShutdownBasedOnPodPriority
    HPAConfigurableTolerance>=33 HPAContainerMetrics<32 HPAScaleToZero HonorPVReclaimPolicy<36
    HostnameOverride>=34 IPTablesOwnershipCleanup<30 ImageMaximumGCAge ImageVolume>=31 InOrderInformers>=33
    InPlacePodVerticalScaling InPlacePodVerticalScalingAllocatedStatus>=32<36
    InPlacePodVerticalScalingExclusiveCPUs>=32 InPlacePodVerticalScalingExclusiveMemory>=34
    InTreePluginAWSUnregister<31 InTreePluginAzureDiskUnregister<31 InTreePluginAzureFileUnregister<31
    InTreePluginGCEUnregister<31 InTreePluginOpenStackUnregister<31 InTreePluginPortworxUnregister<36
    InTreePluginRBDUnregister<31 InTreePluginvSphereUnregister<31 InformerResourceVersion>=30
    JobBackoffLimitPerIndex JobManagedBy>=30 JobPodFailurePolicy<33 JobPodReplacementPolicy JobReadyPods<31
    JobSuccessPolicy>=30 KMSv1 KMSv2<32 KMSv2KDF<32 KubeProxyDrainingTerminatingNodes<33
    KubeletCgroupDriverFromCRI KubeletCrashLoopBackOffMax>=32 KubeletEnsureSecretPulledImages>=33
    KubeletFineGrainedAuthz>=32 KubeletInUserNamespace KubeletPSI>=33 KubeletPodResources<30
    KubeletPodResourcesDynamicResources KubeletPodResourcesGet KubeletPodResourcesGetAllocatable<30
    KubeletPodResourcesListUseActivePods>=34 KubeletRegistrationGetOnExistsOnly>=32 KubeletSeparateDiskGC
    KubeletServiceAccountTokenForCredentialProviders>=33 KubeletTracing LegacyServiceAccountTokenCleanUp<32
    LegacyServiceAccountTokenTracking<30 LegacySidecarContainers>=33<34 ListFromCacheSnapshot>=33
    LoadBalancerIPMode<35 LocalStorageCapacityIsolationFSQuotaMonitoring LogarithmicScaleDown
    LoggingAlphaOptions LoggingBetaOptions MatchLabelKeysInPodAffinity MatchLabelKeysInPodTopologySpread
    MatchLabelKeysInPodTopologySpreadSelectorMerge>=34 MaxUnavailableStatefulSet MemoryManager<36 MemoryQoS
    MinDomainsInPodTopologySpread<32 MinimizeIPTablesRestore<30 MultiCIDRServiceAllocator
    MutableCSINodeAllocatableCount>=33 MutatingAdmissionPolicy>=30 NFTablesProxyMode
    NewVolumeManagerReconstruction<32 NodeInclusionPolicyInPodTopologySpread NodeLogQuery
    NodeOutOfServiceVolumeDetach<32 NodeSwap NominatedNodeNameForExpectation>=34 OpenAPIEnums
    OrderedNamespaceDeletion>=32 PDBUnhealthyPodEvictionPolicy<33 PersistentVolumeLastPhaseTransitionTime<33
    PodAndContainerStatsFromCRI PodCertificateRequest>=34 PodDeletionCost PodDisruptionConditions<34
    PodHostIPs<32 PodIndexLabel<35 PodLevelResources>=32 PodLifecycleSleepAction
    PodLifecycleSleepActionAllowZero>=32 PodLogsQuerySplitStreams>=32 PodObservedGenerationTracking>=33
    PodReadyToStartContainersCondition PodSchedulingReadiness PodTopologyLabelsAdmission>=33
    PortForwardWebsockets>=30 PreferSameTrafficDistribution>=33 PreventStaticPodAPIReferences>=34
    ProbeHostPodSecurityStandards>=34<35 ProcMountType ProxyTerminatingEndpoints<30 QOSReserved
    ReadWriteOncePod<31 RecoverVolumeExpansionFailure RecursiveReadOnlyMounts>=30
    ReduceDefaultCrashLoopBackOffDecay>=33 RelaxedDNSSearchValidation>=32
    RelaxedEnvironmentVariableValidation>=30 RelaxedServiceNameValidation>=34
    ReloadKubeletServerCertificateFile>=31 RemainingItemCount<33 RemoteRequestHeaderUID>=32
    RemoveSelfLink<30 ResilientWatchCacheInitialization>=31 ResourceHealthStatus>=31 RetryGenerateName>=30
    RotateKubeletServerCertificate RuntimeClassInImageCriApi SELinuxChangePolicy>=32 SELinuxMount>=30
    SELinuxMountReadWriteOncePod SchedulerAsyncAPICalls>=34 SchedulerAsyncPreemption>=32
    SchedulerPopFromBackoffQ>=33 SchedulerQueueingHints SecurityContextDeny<30 SeparateCacheWatchRPC
    SeparateTaintEvictionController ServerSideApply<32 ServerSideFieldValidation<32
    ServiceAccountNodeAudienceRestriction>=32 ServiceAccountTokenJTI ServiceAccountTokenNodeBinding
    ServiceAccountTokenNodeBindingValidation ServiceAccountTokenPodNodeInfo ServiceNodePortStaticSubrange<31
    ServiceTrafficDistribution>=30<36 SidecarContainers SizeBasedListCostEstimate>=34 SizeMemoryBackedVolumes<35
    SkipReadOnlyValidationGCE<31 StableLoadBalancerNodeSet<32 StatefulSetAutoDeletePVC<35
    StatefulSetSemanticRevisionComparison>=34 StatefulSetStartOrdinal<34 StorageCapacityScoring>=33
    StorageNamespaceIndex>=30 StorageVersionAPI StorageVersionHash StorageVersionMigrator>=30
    StreamingCollectionEncodingToJSON>=33 StreamingCollectionEncodingToProtobuf>=33
    StrictCostEnforcementForVAP>=30<35 StrictCostEnforcementForWebhooks>=30<35 StrictIPCIDRValidation>=33
    StructuredAuthenticationConfiguration StructuredAuthenticationConfigurationEgressSelector>=34
    StructuredAuthorizationConfiguration<36 SupplementalGroupsPolicy>=31 SystemdWatchdog>=32
    TokenRequestServiceAccountUIDValidation>=34 TopologyAwareHints<36 TopologyManagerPolicyAlphaOptions
    TopologyManagerPolicyBetaOptions TopologyManagerPolicyOptions TranslateStreamCloseWebsocketRequests
    UnauthenticatedHTTP2DOSMitigation UnknownVersionInteroperabilityProxy UserNamespacesPodSecurityStandards<35
    UserNamespacesSupport ValidatingAdmissionPolicy<32 VolumeAttributesClass VolumeCapacityPriority<33
    WatchBookmark<33 WatchCacheInitializationPostStartHook>=31 WatchFromStorageWithoutResourceVersion<36
    WatchList WatchListClient>=30 WinDSR WinOverlay WindowsCPUAndMemoryAffinity>=32
    WindowsGracefulNodeShutdown>=32 WindowsHostNetwork ZeroLimitedNominalConcurrencyShares<32`,
});

/** The gates that are locked to a value, each with the version that locked it. */
export const lockedGates = nameTable<'true' | 'false'>({
  true: `APIListChunking APIPriorityAndFairness APISelfSubjectReview APIServerTracing>=34
    AdmissionWebhookMatchConditions>=30 AggregatedDiscoveryEndpoint>=30
    AnonymousAuthConfigurableEndpoints>=34 AnyVolumeDataSource>=33 AppArmor>=31 AppArmorFields>=31
    AuthorizeNodeWithSelectors>=34 AuthorizeWithSelectors>=34 BtreeWatchCache>=33 CPUManager
    CPUManagerPolicyOptions>=33 CRDValidationRatcheting>=33 CSIMigrationAzureFile CSIMigrationPortworx>=33
    CSINodeExpandSecret CloudDualStackNodeIPs>=30 ComponentSLIs>=32 ConsistentHTTPGetHandlers>=30
    ConsistentListFromCache>=34 CronJobsScheduledAnnotation>=32 CustomResourceFieldSelectors>=32
    CustomResourceValidationExpressions DevicePluginCDIDevices>=31 DisableCloudProviders>=31
    DisableKubeletCloudCredentialProviders>=31 EfficientWatchResumption ElasticIndexedJob>=31
    ExpandedDNSConfig HPAContainerMetrics>=30 HonorPVReclaimPolicy>=33 IPTablesOwnershipCleanup
    JobBackoffLimitPerIndex>=33 JobPodFailurePolicy>=31 JobPodReplacementPolicy>=34 JobReadyPods
    JobSuccessPolicy>=33 KMSv2 KMSv2KDF KubeProxyDrainingTerminatingNodes>=31 KubeletCgroupDriverFromCRI>=34
    KubeletPodResources KubeletPodResourcesGetAllocatable KubeletTracing>=34
    LegacyServiceAccountTokenCleanUp>=30 LegacyServiceAccountTokenTracking LoadBalancerIPMode>=32
    LogarithmicScaleDown>=31 MatchLabelKeysInPodAffinity>=33 MemoryManager>=32
    MinDomainsInPodTopologySpread>=30 MinimizeIPTablesRestore MultiCIDRServiceAllocator>=34
    NFTablesProxyMode>=33 NewVolumeManagerReconstruction>=30 NodeInclusionPolicyInPodTopologySpread>=33
    NodeOutOfServiceVolumeDetach NodeSwap>=34 OrderedNamespaceDeletion>=34 PDBUnhealthyPodEvictionPolicy>=31
    PersistentVolumeLastPhaseTransitionTime>=31 PodDisruptionConditions>=31 PodHostIPs>=30 PodIndexLabel>=32
    PodLifecycleSleepAction>=34 PodLifecycleSleepActionAllowZero>=34 PodSchedulingReadiness>=30
    ProbeHostPodSecurityStandards>=34 ProxyTerminatingEndpoints ReadWriteOncePod
    RecoverVolumeExpansionFailure>=34 RecursiveReadOnlyMounts>=33 RelaxedDNSSearchValidation>=34
    RelaxedEnvironmentVariableValidation>=34 RemainingItemCount RemoveSelfLink
    ResilientWatchCacheInitialization>=34 RetryGenerateName>=32 SchedulerQueueingHints>=34
    SeparateTaintEvictionController>=34 ServerSideApply ServerSideFieldValidation ServiceAccountTokenJTI>=32
    ServiceAccountTokenNodeBinding>=33 ServiceAccountTokenNodeBindingValidation>=32
    ServiceAccountTokenPodNodeInfo>=32 ServiceNodePortStaticSubrange ServiceTrafficDistribution>=33
    SidecarContainers>=33 SizeMemoryBackedVolumes>=32 StableLoadBalancerNodeSet>=30
    StatefulSetAutoDeletePVC>=32 StatefulSetStartOrdinal>=31 StreamingCollectionEncodingToJSON>=34
    StreamingCollectionEncodingToProtobuf>=34 StrictCostEnforcementForVAP>=32
    StrictCostEnforcementForWebhooks>=32 StructuredAuthenticationConfiguration>=34
    StructuredAuthorizationConfiguration>=32 TopologyAwareHints>=33 ValidatingAdmissionPolicy>=30
    WatchBookmark WinDSR>=34 WinOverlay>=34 ZeroLimitedNominalConcurrencyShares>=30`,
  false: `AllowServiceLBStatusOnNonLB>=32 ExperimentalHostUserNamespaceDefaulting
    WatchFromStorageWithoutResourceVersion>=33`,
});
