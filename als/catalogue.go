package als

// Catalogue is a list of operations.
type Catalogue []Operation

// Operations is everything that can be asked, in the order of help. The list
// is written out; a test finds an operation that is declared and not listed.
var Operations = Catalogue{
	opPatchStatus, opPatchInstall, opPatchReinstall, opPatchUpdate, opPatchRevert, opPatchReset,
	opExportCluster, opExportNode, opImportCluster, opImportNode, opBackups, opBackupsVerify, opBackupsFetch, opBackupsPut,
	opBackupsRehearse, opBackupsPrune,
	opMaintenanceStatus, opMaintenanceOn, opMaintenanceOff,
	opUpgradeStatus, opUpgradeCluster, opUpgradeNode,
	opRelocateServices, opRelocateDroplets, opRelocateContainers, opStoragePrepare, opQuotaStatus, opQuotaEnable,
	opStatus, opNodes, opRoles, opProcesses, opVersion, opInfo, opInspect, opUptime, opHistory, opStart, opStop, opRestart, opRoleAdd,
	opRoleRemove, opSSHSetup,
	opMonitorStatus, opNewRelicInstall, opMonitorNagios, opReport, opLogs,
	opHelp, opPlan,
}

// Find returns the operation with this name.
func (c Catalogue) Find(name string) (Operation, bool) {
	for _, op := range c {
		if op.Name == name {
			return op, true
		}
	}
	return Operation{}, false
}

// OperationOf returns the operation of a request. For a procedure or a command of alsbot itself, it returns the zero Operation.
func OperationOf(r Request) Operation { return lookup(r.Operation) }

// init connects the kernel to the catalogue and to the code that knows kato.
func init() {
	register(Platform{
		Operations:         &Operations,
		Conclude:           conclude,
		Counts:             counts,
		Impact:             impactOf,
		ImpactLine:         impactLine,
		NoteElsewhere:      addRestartImpact,
		SayUnreachableOnce: mergeUnreachable,
		SecondSources:      secondSources,
		AnswerProbes:       answerProbes,
		Answers:            checkAnswers,
		LogProbes:          logProbes,
		WithHooks:          withHooks,
		WithBackupID:       withBackupID,
	})
}
