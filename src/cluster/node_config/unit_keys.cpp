#include "cluster/node_config/unit_keys.h"

#include <map>

#include "base/text.h"
#include "cluster/node_config/words.h"

namespace terrace::cluster::node_config {

namespace {

// Of all units that have a control group.
constexpr std::string_view kResourceKeys =
    "AllowedCPUs AllowedMemoryNodes BPFProgram BindNetworkInterface CPUPressureThresholdSec CPUPressureWatch CPUQuota "
    "CPUQuotaPeriodSec CPUSetPartition CPUWeight CoredumpReceive Delegate DelegateSubgroup DeviceAllow DevicePolicy "
    "DisableControllers IOAccounting IODeviceLatencyTargetSec IODeviceWeight IOPressureThresholdSec IOPressureWatch "
    "IOReadBandwidthMax IOReadIOPSMax IOWeight IOWriteBandwidthMax IOWriteIOPSMax IPAccounting IPAddressAllow "
    "IPAddressDeny IPEgressFilterPath IPIngressFilterPath ManagedOOMMemoryPressure "
    "ManagedOOMMemoryPressureDurationSec ManagedOOMMemoryPressureLimit ManagedOOMPreference ManagedOOMSwap "
    "MemoryAccounting MemoryHigh MemoryLow MemoryMax MemoryMin MemoryPressureThresholdSec MemoryPressureWatch "
    "MemorySwapMax MemoryZSwapMax MemoryZSwapWriteback NFTSet OOMRules RestrictNetworkInterfaces Slice "
    "SocketBindAllow SocketBindDeny StartupAllowedCPUs StartupAllowedMemoryNodes StartupCPUWeight StartupIOWeight "
    "StartupMemoryHigh StartupMemoryLow StartupMemoryMax StartupMemorySwapMax StartupMemoryZSwapMax TasksAccounting "
    "TasksMax";

// Of all units that start processes.
constexpr std::string_view kProcessKeys =
    "AmbientCapabilities AppArmorProfile BPFDelegateAttachments BPFDelegateCommands BPFDelegateMaps "
    "BPFDelegatePrograms BindLogSockets BindPaths BindReadOnlyPaths CPUAffinity CPUSchedulingPolicy "
    "CPUSchedulingPriority CPUSchedulingResetOnFork CacheDirectory CacheDirectoryAccounting CacheDirectoryMode "
    "CacheDirectoryQuota CapabilityBoundingSet ConfigurationDirectory ConfigurationDirectoryMode CoredumpFilter "
    "DelegateNamespaces DynamicUser Environment EnvironmentFile ExecPaths ExecSearchPath ExtensionDirectories "
    "ExtensionImagePolicy ExtensionImages FinalKillSignal Group IOSchedulingClass IOSchedulingPriority "
    "IPCNamespacePath IgnoreSIGPIPE ImportCredential InaccessibleDirectories InaccessiblePaths KeyringMode KillMode "
    "KillSignal LimitAS LimitCORE LimitCPU LimitDATA LimitFSIZE LimitLOCKS LimitMEMLOCK LimitMSGQUEUE LimitNICE "
    "LimitNOFILE LimitNPROC LimitRSS LimitRTPRIO LimitRTTIME LimitSIGPENDING LimitSTACK LoadCredential "
    "LoadCredentialEncrypted LockPersonality LogExtraFields LogFilterPatterns LogLevelMax LogNamespace "
    "LogRateLimitBurst LogRateLimitIntervalSec LogsDirectory LogsDirectoryAccounting LogsDirectoryMode "
    "LogsDirectoryQuota MemoryDenyWriteExecute MemoryKSM MemoryTHP MountAPIVFS MountFlags MountImagePolicy "
    "MountImages NUMAMask NUMAPolicy NetworkNamespacePath Nice NoExecPaths NoNewPrivileges OOMScoreAdjust PAMName "
    "PassEnvironment Personality PrivateBPF PrivateDevices PrivateIPC PrivateMounts PrivateNetwork PrivatePIDs "
    "PrivateTmp PrivateUsers ProcSubset ProtectClock ProtectControlGroups ProtectHome ProtectHostname "
    "ProtectKernelLogs ProtectKernelModules ProtectKernelTunables ProtectProc ProtectSystem ReadOnlyDirectories "
    "ReadOnlyPaths ReadWriteDirectories ReadWritePaths RemoveIPC RestartKillSignal RestrictAddressFamilies "
    "RestrictFileSystems RestrictNamespaces RestrictRealtime RestrictSUIDSGID RootDirectory RootEphemeral RootHash "
    "RootHashSignature RootImage RootImageOptions RootImagePolicy RootMStack RootVerity RuntimeDirectory "
    "RuntimeDirectoryMode RuntimeDirectoryPreserve SELinuxContext SecureBits SendSIGHUP SendSIGKILL SetCredential "
    "SetCredentialEncrypted SetLoginEnvironment SmackProcessLabel StandardError StandardInput StandardInputData "
    "StandardInputText StandardOutput StateDirectory StateDirectoryAccounting StateDirectoryMode StateDirectoryQuota "
    "SupplementaryGroups SyslogFacility SyslogIdentifier SyslogLevel SyslogLevelPrefix SystemCallArchitectures "
    "SystemCallErrorNumber SystemCallFilter SystemCallLog TTYColumns TTYPath TTYReset TTYRows TTYVHangup "
    "TTYVTDisallocate TemporaryFileSystem TimeoutCleanSec TimeoutSec TimerSlackNSec UMask UnsetEnvironment User "
    "UserNamespacePath UtmpIdentifier UtmpMode WatchdogSignal WorkingDirectory";

constexpr std::string_view kBooleanKeys =
    "Accept AcceptFileDescriptors AllowIsolate Broadcast CPUSchedulingResetOnFork CacheDirectoryAccounting "
    "CoredumpReceive DefaultDependencies DeferReactivation DynamicUser FixedRandomDelay FlushPending ForceUnmount "
    "FreeBind GuessMainPID IOAccounting IPAccounting IgnoreOnIsolate IgnoreSIGPIPE KeepAlive LazyUnmount "
    "LockPersonality LogsDirectoryAccounting MakeDirectory MemoryAccounting MemoryDenyWriteExecute "
    "MemoryZSwapWriteback NoDelay NoNewPrivileges NonBlocking OnClockChange OnFailureIsolate OnTimezoneChange "
    "PassCredentials PassFileDescriptorsToExec PassPIDFD PassPacketInfo PassSecurity PermissionsStartOnly Persistent "
    "PrivateDevices PrivateIPC PrivateNetwork ProtectClock ProtectKernelLogs ProtectKernelModules "
    "ProtectKernelTunables ReadWriteOnly RefuseManualStart RefuseManualStop RemainAfterElapse RemainAfterExit "
    "RemoveIPC RemoveOnStop RestrictRealtime RestrictSUIDSGID ReusePort RootDirectoryStartOnly RootEphemeral "
    "SELinuxContextFromNet SendSIGHUP SendSIGKILL SloppyOptions StateDirectoryAccounting StopWhenUnneeded "
    "SurviveFinalKillSignal SyslogLevelPrefix TTYReset TTYVHangup TTYVTDisallocate TasksAccounting Transparent "
    "WakeSystem Writable";

std::string_view own_keys_of(std::string_view section) {
  static const std::map<std::string_view, std::string_view> kKeys = {
      {"Unit",
       "After AllowIsolate AssertACPower AssertArchitecture AssertCPUFeature AssertCPUPressure AssertCPUs "
       "AssertCapability AssertControlGroupController AssertCredential AssertDirectoryNotEmpty AssertEnvironment "
       "AssertFileIsExecutable AssertFileNotEmpty AssertFirstBoot AssertFraction AssertGroup AssertHost "
       "AssertIOPressure AssertKernelCommandLine AssertKernelModuleLoaded AssertKernelVersion AssertMachineTag "
       "AssertMemory AssertMemoryPressure AssertNeedsUpdate AssertOSRelease AssertPathExists AssertPathExistsGlob "
       "AssertPathIsDirectory AssertPathIsEncrypted AssertPathIsMountPoint AssertPathIsReadWrite AssertPathIsSocket "
       "AssertPathIsSymbolicLink AssertSecurity AssertUser AssertVersion AssertVirtualization Before BindTo BindsTo "
       "CollectMode ConditionACPower ConditionArchitecture ConditionCPUFeature ConditionCPUPressure ConditionCPUs "
       "ConditionCapability ConditionControlGroupController ConditionCredential ConditionDirectoryNotEmpty "
       "ConditionEnvironment ConditionFileIsExecutable ConditionFileNotEmpty ConditionFirmware ConditionFirstBoot "
       "ConditionFraction ConditionGroup ConditionHost ConditionIOPressure ConditionKernelCommandLine "
       "ConditionKernelModuleLoaded ConditionKernelVersion ConditionMachineTag ConditionMemory "
       "ConditionMemoryPressure ConditionNeedsUpdate ConditionOSRelease ConditionPathExists ConditionPathExistsGlob "
       "ConditionPathIsDirectory ConditionPathIsEncrypted ConditionPathIsMountPoint ConditionPathIsReadWrite "
       "ConditionPathIsSocket ConditionPathIsSymbolicLink ConditionSecurity ConditionUser ConditionVersion "
       "ConditionVirtualization Conflicts DefaultDependencies Description Documentation FailureAction "
       "FailureActionExitStatus IgnoreOnIsolate JobRunningTimeoutSec JobTimeoutAction JobTimeoutRebootArgument "
       "JobTimeoutSec JoinsNamespaceOf OnFailure OnFailureIsolate OnFailureJobMode OnSuccess OnSuccessJobMode PartOf "
       "PropagateReloadFrom PropagateReloadTo PropagatesReloadTo PropagatesStopTo RebootArgument RefuseManualStart "
       "RefuseManualStop ReloadPropagatedFrom Requires RequiresMountsFor RequiresOverridable Requisite "
       "RequisiteOverridable SourcePath StartLimitAction StartLimitBurst StartLimitInterval StartLimitIntervalSec "
       "StopPropagatedFrom StopWhenUnneeded SuccessAction SuccessActionExitStatus SurviveFinalKillSignal Upholds "
       "Wants WantsMountsFor"},
      {"Service",
       "BusName ExecCondition ExecReload ExecReloadPost ExecStart ExecStartPost ExecStartPre ExecStop ExecStopPost "
       "ExitType FailureAction FileDescriptorStoreMax FileDescriptorStorePreserve GuessMainPID LUOSession "
       "NonBlocking NotifyAccess OOMPolicy OpenFile PIDFile PermissionsStartOnly RebootArgument RefreshOnReload "
       "ReloadSignal RemainAfterExit Restart RestartForceExitStatus RestartMaxDelaySec RestartMode "
       "RestartPreventExitStatus RestartRandomizedDelaySec RestartSec RestartSteps RootDirectoryStartOnly "
       "RuntimeMaxSec RuntimeRandomizedExtraSec Sockets StartLimitAction StartLimitBurst StartLimitInterval "
       "SuccessExitStatus TimeoutAbortSec TimeoutStartFailureMode TimeoutStartSec TimeoutStopFailureMode "
       "TimeoutStopSec Type USBFunctionDescriptors USBFunctionStrings WatchdogSec"},
      {"Socket",
       "Accept AcceptFileDescriptors Backlog BindIPv6Only BindToDevice Broadcast DeferAcceptSec DeferTrigger "
       "DeferTriggerMaxSec DirectoryMode ExecStartPost ExecStartPre ExecStopPost ExecStopPre FileDescriptorName "
       "FlushPending FreeBind IPTOS IPTTL KeepAlive KeepAliveIntervalSec KeepAliveProbes KeepAliveTimeSec "
       "ListenDatagram ListenFIFO ListenMessageQueue ListenNetlink ListenSequentialPacket ListenSpecial ListenStream "
       "ListenUSBFunction Mark MaxConnections MaxConnectionsPerSource MessageQueueMaxMessages "
       "MessageQueueMessageSize NoDelay PassCredentials PassFileDescriptorsToExec PassPIDFD PassPacketInfo "
       "PassSecurity PipeSize PollLimitBurst PollLimitIntervalSec Priority ReceiveBuffer RemoveOnStop ReusePort "
       "SELinuxContextFromNet SendBuffer Service SmackLabel SmackLabelIPIn SmackLabelIPOut SocketGroup SocketMode "
       "SocketProtocol SocketUser Symlinks TCPCongestion Timestamping Transparent TriggerLimitBurst "
       "TriggerLimitIntervalSec Writable XAttrAccept XAttrEntryPoint XAttrListen"},
      {"Mount", "DirectoryMode ForceUnmount LazyUnmount Options ReadWriteOnly SloppyOptions Type What Where"},
      {"Automount", "DirectoryMode ExtraOptions TimeoutIdleSec Where"},
      {"Swap", "Options Priority What"},
      {"Timer",
       "AccuracySec DeferReactivation FixedRandomDelay OnActiveSec OnBootSec OnCalendar OnClockChange OnStartupSec "
       "OnTimezoneChange OnUnitActiveSec OnUnitInactiveSec Persistent RandomizedDelaySec RandomizedOffsetSec "
       "RemainAfterElapse Unit WakeSystem"},
      {"Path",
       "DirectoryMode DirectoryNotEmpty MakeDirectory PathChanged PathExists PathExistsGlob PathModified "
       "TriggerLimitBurst TriggerLimitIntervalSec Unit"},
      {"Slice", "ActivatingConcurrencyMax ConcurrencyHardMax ConcurrencySoftMax"},
      {"Install", "Alias Also DefaultInstance RequiredBy UpheldBy WantedBy"},
  };
  const auto found = kKeys.find(section);
  return found == kKeys.end() ? "" : found->second;
}

}  // namespace

std::string keys_of(std::string_view section) {
  const bool starts_processes = is_one_of(section, "Service Socket Mount Swap");
  return concatenated({own_keys_of(section), " ", starts_processes || section == "Slice" ? kResourceKeys : "", " ",
                       starts_processes ? kProcessKeys : ""});
}

bool takes_boolean(std::string_view key) {
  return is_one_of(key, kBooleanKeys);
}

}  // namespace terrace::cluster::node_config
