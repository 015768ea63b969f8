package model

// This file says what the operations of ALS do to roles, patches and the maintenance mode. It is a table by operation name, because
// the code that all operations share needs the action of a stored plan, and can't import the catalogue.

// RoleAction is what an operation does to the roles that its request names.
type RoleAction string

// The actions on roles. An operation that restarts roles only as a side effect, as a patch does, has none.
const (
	StartsRoles   RoleAction = "start"
	StopsRoles    RoleAction = "stop"
	RestartsRoles RoleAction = "restart"
	AddsRoles     RoleAction = "add"
	RemovesRoles  RoleAction = "remove"
)

// OnlyStarts reports whether the action starts roles and stops none.
func (a RoleAction) OnlyStarts() bool { return a == StartsRoles || a == AddsRoles }

// OnlyStops reports whether the action leaves its roles stopped.
func (a RoleAction) OnlyStops() bool { return a == StopsRoles || a == RemovesRoles }

// PatchAction is what an operation does to patches.
type PatchAction string

// The actions on patches.
const (
	InstallsPatches PatchAction = "install"
	RevertsPatches  PatchAction = "revert"
	ForgetsPatches  PatchAction = "forget" // The patches stay on the nodes, and only their record is erased.
)

// Action is what an operation does to an ALS cluster. At most one field is set.
type Action struct {
	Roles   RoleAction
	Patches PatchAction
	// Maintenance is the mode, "on" or "off", that the operation exists to set.
	Maintenance string
}

var actionByOperation = map[string]Action{
	"start":           {Roles: StartsRoles},
	"stop":            {Roles: StopsRoles},
	"restart":         {Roles: RestartsRoles},
	"role add":        {Roles: AddsRoles},
	"role remove":     {Roles: RemovesRoles},
	"patch install":   {Patches: InstallsPatches},
	"patch revert":    {Patches: RevertsPatches},
	"patch reset":     {Patches: ForgetsPatches},
	"maintenance on":  {Maintenance: "on"},
	"maintenance off": {Maintenance: "off"},
}

// ActionOf returns what the ALS operation with this name does. It returns the zero Action for an operation that isn't in the table.
func ActionOf(operation string) Action { return actionByOperation[operation] }

// Action returns what a request does to an ALS cluster. It returns the zero Action for a procedure, even one with an operation's name.
func (r Request) Action() Action {
	// Only a procedure, which is a command that the config defines, has a Definition.
	if r.Definition != "" {
		return Action{}
	}
	return ActionOf(r.Operation)
}

// Action returns what a plan does to an ALS cluster. It returns the zero Action for a plan for plain hosts.
func (p Plan) Action() Action {
	if p.ClusterKind() == HostsCluster {
		return Action{}
	}
	return ActionOf(p.Operation)
}
