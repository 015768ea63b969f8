// Package report reads what is known of a cluster, and derives its Health from the list that package problem makes of that.
// The daily report, the Home tab, `clusters`, Nagios and the metrics all print that Health.
//
// Health reads no history. A run that reads, fails to read or changes a subject updates that subject's one reading. Health reads only
// those readings, the runs that are open or lost, and the runs that an item names. While updates wait, it also reads the last run of
// each schedule that patches, and any later run that caught up after a failure of that run.
//
// What other clusters have installed is no part of a plan. installed.go records it, and each message reads those records again. A message
// mentions another cluster only if package audience finds that all its readers may see that cluster.
package report

import (
	"errors"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/forecast"
	"alsbot/internal/health/problem"
	"alsbot/internal/health/series"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/coverage"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/backupstore"
	"alsbot/internal/records/clusterkeys"
	"alsbot/internal/records/leftroles"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/records/surveystore"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// Cluster is what the store knows of a cluster.
type Cluster struct {
	Name  string        `json:"name"`
	Met   time.Time     `json:"known"` // Met is when alsbot first saw the cluster in its config.
	Limit time.Duration `json:"limit"` // Limit is the maximum age of the last good backup.
	// MaxFixAge is how long a security fix or an urgent patch may wait.
	MaxFixAge time.Duration `json:"max_fix_age,omitempty"`
	// PatchesSince contains the time at which alsbot first saw each of kato's missing patches.
	PatchesSince map[string]time.Time `json:"patches_since,omitempty"`

	// Hosts contains the names of plain hosts, and is empty for ALS. BackupProcedures names the procedures that back those hosts up.
	Hosts            []string `json:"hosts,omitempty"`
	BackupProcedures []string `json:"backup_procedures,omitempty"`
	// Sources is true if the hosts have backup.sources.
	Sources bool `json:"sources,omitempty"`
	// Series contains the series of files that sources, procedures and hooks make.
	Series []series.State `json:"series,omitempty"`

	// Backup is the last good backup of the whole cluster. On plain hosts, it is that of the most overdue series, or else the newest.
	Backup *runs.Backup `json:"backup"`
	// Former is the last good backup of a former core. It is set only if Backup is nil.
	Former *runs.Backup `json:"former,omitempty"`
	// Newest is the last export of the whole cluster, whatever its verdict.
	Newest *runs.Backup `json:"newest"`
	// Exports contains the verified exports of the whole cluster from the last 30 days, oldest first.
	Exports []runs.Backup `json:"exports,omitempty"`
	// Places is the number of locations that the config has for copies.
	Places int `json:"places"`
	// Locations names the locations that Places counts.
	Locations []string `json:"locations,omitempty"`
	// Undecided is true if the config doesn't say whether to encrypt the copies.
	Undecided bool `json:"-"`
	// Broken contains the cluster's schedules that don't run.
	Broken []problem.Mistake `json:"-"`
	// Band sets the normal range: a size or duration below Band times the usual value, or above the usual value divided by Band, is
	// reported.
	Band float64 `json:"band,omitempty"`
	// Restored is the time of the last rehearsal. It is zero if there was none, or if the config has no scratch cluster.
	Restored time.Time `json:"restored,omitzero"`
	// Archives contains a clause for each problem that was found with the cluster's backups in the last day.
	Archives []string `json:"archives,omitempty"`

	Freezes      []Freeze        `json:"freezes,omitempty"`
	Lost         []problem.Run   `json:"lost,omitempty"`     // Lost contains the runs whose outcome is unknown.
	Unresponsive problem.Run     `json:"unheard,omitzero"`   // Unresponsive is a run whose node doesn't answer.
	OldCode      []model.OldCode `json:"old_code,omitempty"` // OldCode contains the roles that weren't restarted after a patch.
	// Items contains the open items of the cluster's machines, the most urgent first.
	Items []machine.ShownItem `json:"open_items,omitempty"`
	// Unfinished contains the open items of the cluster as a whole, each as the run that began a change and didn't succeed.
	Unfinished []Run `json:"unfinished,omitempty"`
	Unreviewed []Run `json:"unreviewed,omitempty"`
	// SelfReview is true if the requesters of the unreviewed runs may review them, because the config has no Slack.
	SelfReview bool `json:"self_review,omitempty"`

	Contact  Contact   `json:"contact,omitzero"`
	Mode     *LastRead `json:"mode,omitempty"`     // Mode is the last reading of maintenance mode.
	Patches  *LastRead `json:"patches,omitempty"`  // Patches is the last successful reading of patches.
	Roles    *LastRead `json:"roles,omitempty"`    // Roles is the last successful reading of roles.
	OS       *LastRead `json:"os,omitempty"`       // OS is the last reading of the operating system's updates.
	NotReady string    `json:"notready,omitempty"` // NotReady says why alsbot itself isn't ready.
	// BackingUp is the run that is backing the cluster up, or "".
	BackingUp string `json:"-"`

	// Forecast says which of the waiting work is on plan. Only ReadAll sets it. Without it, all such work is a problem.
	Forecast *forecast.Forecast `json:"-"`
	// Images says how the images of Compose stacks are. Only ReadAll sets it, and only for a cluster that has stacks.
	Images *forecast.Images `json:"-"`
	// Coverage contains the data that no source covers. Only ReadAll sets it.
	Coverage coverage.Cluster `json:"-"`

	// machines contains the states of the cluster's machines, which several parts of a reading need.
	machines machine.Cluster
	// stored contains the facts that are passed to the list of problems exactly as they were read.
	stored problem.Facts
	// away contains the muted hosts that don't answer, and answeringOS is the operating system's reading of the other hosts.
	away        []string
	answeringOS *LastRead
	// suspectsAreJudged is true if Forecast already covers the updates that are held back as suspect.
	suspectsAreJudged bool
	// SourcePackages contains the source packages whose security updates wait on plain hosts, the longest waiting first.
	SourcePackages []string `json:"-"`
}

// Run is a run in a report.
type Run struct {
	ID      string       `json:"id"`
	Text    string       `json:"text"`
	By      string       `json:"by"`
	Cluster string       `json:"cluster"`
	State   string       `json:"state"`
	Good    bool         `json:"good"`
	Effect  model.Effect `json:"effect"`
	Why     string       `json:"why,omitempty"`
	// After is the run that this run followed without a request, to copy its backup or to remove old backups.
	After string `json:"after,omitempty"`

	Again model.Typed `json:"-"` // Again runs the run's schedule once more.
	// OwnReboot is a sentence if the run succeeded and rebooted the alsbot host, and "" otherwise.
	OwnReboot string `json:"-"`
	// Updated contains the stacks to which the run gave new images, and whose hosts then passed their checks.
	Updated []model.StackResult `json:"-"`
}

// RunOf returns what a report says of a run.
func RunOf(r runs.Run) Run {
	var again model.Typed
	isFailedSchedule := r.By.Source == runs.FromSchedule && r.State == runs.Failed
	if isFailedSchedule && r.Request.Cluster != "" {
		again = model.Cluster{Name: r.Request.Cluster}.Command("schedule", "run", r.By.ID)
	}

	why := r.Why()
	if r.Back != nil { // The hosts are back in service, so only the first sentence of the run's own explanation is still true.
		cause, _, _ := strings.Cut(why, ". ")
		why = cause + ". " + prose.NameOrCount(r.Back.Nodes, "host") + " came back into service."
	}

	return Run{
		ID:        r.ID,
		Text:      r.Brief(),
		By:        r.By.Name(),
		Cluster:   r.Request.Cluster,
		State:     string(r.State),
		Good:      r.State == runs.Succeeded,
		Effect:    r.Effect,
		Why:       why,
		After:     r.After,
		Again:     again,
		OwnReboot: ownReboot(r),
		Updated:   r.UpdatedStacks(),
	}
}

// ownReboot returns a sentence if a successful run rebooted the host on which alsbot itself runs. Otherwise it returns "".
func ownReboot(r runs.Run) string {
	includesOwnHost := r.Plan != nil && r.Plan.Roll != nil && r.Plan.Roll.OwnHost != ""
	if r.State != runs.Succeeded || !includesOwnHost {
		return ""
	}

	var rebooted, patched bool
	for _, record := range r.Steps {
		if record.Step.Turn.Node != r.Plan.Roll.OwnHost {
			continue
		}
		if record.Reboot.State == turn.Rebooted {
			rebooted = true
		}
		if osupdates.IsPatch(r.Request) && len(osupdates.ChangedBy(record.Step)) > 0 {
			patched = true
		}
	}

	host := model.NodeName(r.Plan.Roll.OwnHost)
	switch {
	case rebooted && patched:
		return "alsbot patched and rebooted its own host " + host + "."
	case rebooted:
		return "alsbot rebooted its own host " + host + "."
	default:
		return ""
	}
}

// Unreviewed holds the runs that somebody started without approval, until an approver has reviewed them. The key is cluster/ID.
var Unreviewed = store.Bucket[Run]{Name: clusterkeys.Unreviewed}

// Met holds when alsbot first saw each cluster in its config.
var Met = store.Bucket[time.Time]{Name: clusterkeys.DailyMet}

// unresponsiveFor is how long a node may not answer before it is reported.
const unresponsiveFor = 15 * time.Minute

// Read returns what the store knows of a cluster's runs and backups. It omits what alsbot last saw of its roles, patches and updates.
// To judge the cluster's health, use ReadWhole.
func Read(tx store.Tx, cfg *config.Config, in config.Cluster, now time.Time) (Cluster, error) {
	unresponsive, err := unresponsiveRuns(tx, now)
	if err != nil {
		return Cluster{}, err
	}

	c, _, err := readRecords(tx, cfg, in, unresponsive[in.Name], now)
	return c, err
}

// ReadWhole returns all that the store knows of one cluster, which is enough to judge its health. For several clusters, use ReadAll.
func ReadWhole(tx store.Tx, cfg *config.Config, in config.Cluster, now time.Time) (Cluster, error) {
	clusters, err := ReadAll(tx, cfg, []config.Cluster{in}, now)
	if err != nil {
		return Cluster{}, err
	}
	return clusters[0], nil
}

// ReadAll returns all that the store knows of some clusters: their runs and backups, their last known roles and updates,
// the data that has no backup, and when schedules will install the waiting updates.
// It goes through the open runs once, however many clusters there are.
func ReadAll(tx store.Tx, cfg *config.Config, clusters []config.Cluster, now time.Time) ([]Cluster, error) {
	unresponsive, err := unresponsiveRuns(tx, now)
	if err != nil {
		return nil, err
	}

	changes := scheduledChangeReader{tx: tx, cfg: cfg, now: now, stagings: map[string]*forecast.Staging{},
		stagingImages: map[string]forecast.ImageCluster{}}
	results := make([]Cluster, 0, len(clusters))
	for _, in := range clusters {
		c, archives, err := readRecords(tx, cfg, in, unresponsive[in.Name], now)
		if err != nil {
			return nil, err
		}
		if err := c.addReadings(tx); err != nil {
			return nil, err
		}
		if c.Coverage, err = surveystore.Read(tx, cfg, in); err != nil {
			return nil, err
		}
		if err := c.readFacts(tx, cfg, in, archives, now); err != nil {
			return nil, err
		}

		changes.addForecast(in, &c)
		changes.addUnrated(in, &c)
		changes.addImages(in, &c)
		results = append(results, c)
	}

	return results, changes.err
}

// Lists returns the list of problems of each cluster. If withOwn is true, the list of alsbot itself comes last.
func Lists(tx store.Tx, cfg *config.Config, clusters []config.Cluster, withOwn bool) (lists []problem.List, err error) {
	records, err := ReadAll(tx, cfg, clusters, time.Now())
	if err != nil {
		return nil, err
	}

	for i, c := range records {
		lists = append(lists, c.Health(clusters[i].Now()).List)
	}
	if !withOwn || len(clusters) == 0 {
		return lists, nil
	}

	own, err := problem.ReadOwn(tx, cfg, clusters[0].Now()) // The times in its texts are in the zone of the first cluster.
	return append(lists, own), err
}

// unresponsiveRuns returns, by cluster, a run whose node hasn't answered for a long time.
func unresponsiveRuns(tx store.Tx, now time.Time) (map[string]problem.Run, error) {
	unresponsive := map[string]problem.Run{}
	isRunning := func(s runs.State) bool { return s == runs.Running }
	err := runs.EachActive(tx, isRunning, func(r runs.Run) error {
		if !r.Unresponsive.IsZero() && now.Sub(r.Unresponsive) > unresponsiveFor {
			unresponsive[r.Request.Cluster] = problem.Run{ID: r.ID, Since: r.Unresponsive}
		}
		return nil
	})
	return unresponsive, err
}

// readRecords reads the stored state of a cluster: what runs left behind, whether it is reachable, its backups and its freezes.
// It also returns the current records of those backups. unresponsive is a run of the cluster whose node doesn't answer, or the zero value.
// A record that can't be read doesn't hide the others: all are read, and the errors are joined.
func readRecords(tx store.Tx, cfg *config.Config, in config.Cluster, unresponsive problem.Run,
	now time.Time) (Cluster, []runs.Backup, error) {
	c := Cluster{
		Name:         in.Name,
		Limit:        in.Backup.MaxAge,
		MaxFixAge:    in.OS.MaxAge,
		Places:       len(in.Backup.Fetch),
		Locations:    in.Backup.Fetch,
		Undecided:    !in.Backup.HasChosenEncryption(),
		Broken:       brokenSchedules(cfg, in.Name),
		Band:         in.Backup.Band,
		Unresponsive: unresponsive,
	}

	var err error
	c.Met, _, err = Met.Get(tx, c.Name)
	errs := []error{err}
	if c.Met.IsZero() {
		c.Met = now.UTC().Round(0) // The first check for alerts can come before the engine has recorded a new cluster.
	}

	c.Lost, err = lostRuns(tx, c.Name)
	errs = append(errs, err)
	c.machines, err = machinestore.States(tx, c.Name)
	errs = append(errs, err)
	c.OldCode = leftroles.OldCode(c.machines.Records())
	c.Items, err = openItemsOf(tx, cfg, in, c.machines)
	errs = append(errs, err)
	c.Unfinished, err = unfinished(tx, c.Name, now)
	errs = append(errs, err)
	c.Contact, err = ReadContact(tx, c.Name)
	errs = append(errs, err)

	archives, err := backupstore.Current(tx, c.Name, now)
	errs = append(errs, err)
	c.Series, err = series.Read(tx, cfg, in, archives, now)
	errs = append(errs, err)

	if in.IsHosts() {
		c.Hosts = in.HostNames()
		c.BackupProcedures = series.Procedures(cfg, in)
		c.Sources = len(in.Backup.Sources) > 0
		c.readProduced(archives, now)
	} else {
		c.PatchesSince, err = patchesSince(tx, c.Name)
		errs = append(errs, err, c.readExports(tx, cfg, archives, now))
	}

	// A machine that a run is rebooting doesn't count as unreachable, unless the cause is a key or a setting.
	if c.isRebooting() && !c.Contact.Login {
		c.Contact.Cause, c.Contact.Fix = "", model.Advice{}
	}

	c.Freezes, err = FreezesOn(tx, cfg, in, now)
	errs = append(errs, err, c.readUnreviewed(tx, cfg))

	return c, archives, errors.Join(errs...)
}

// readUnreviewed adds the runs that started without an approval, and that nobody has reviewed yet.
func (c *Cluster) readUnreviewed(tx store.Tx, cfg *config.Config) error {
	return Unreviewed.Scan(tx, store.Range{Prefix: c.Name + "/"}, func(_ string, r Run) bool {
		if _, exists, _ := runs.Get(tx, r.ID); exists { // Nobody can review a run that retention removed.
			c.Unreviewed = append(c.Unreviewed, r)
			c.SelfReview = !cfg.HasSlack()
		}
		return true
	})
}

// lostRuns returns the runs on a cluster whose outcome is unknown.
func lostRuns(tx store.Tx, cluster string) (lost []problem.Run, err error) {
	ids, err := runs.LostOn(tx, cluster)
	if err != nil {
		return nil, err
	}

	for _, id := range ids {
		r, _, err := runs.Head(tx, id)
		if err != nil {
			return nil, err
		}
		lost = append(lost, problem.Run{ID: id, Since: r.Ended})
	}
	return lost, nil
}

// HalfChanged describes the runs that may have left a partial change on a cluster, apart from the run with the ID besides.
// Without such runs, the words are empty.
func HalfChanged(tx store.Tx, cluster, besides string, now time.Time) (problem.Words, error) {
	others, err := unfinished(tx, cluster, now)
	if err != nil {
		return problem.Words{}, err
	}

	others = slices.DeleteFunc(others, func(r Run) bool { return r.ID == besides })
	if len(others) == 0 {
		return problem.Words{}, nil
	}

	items := Cluster{Name: cluster, Unfinished: others}.OpenItems()
	list := problem.Find(problem.Facts{Cluster: cluster, Now: now, Items: items})
	return list.Lines()[0].Words, nil
}

// unfinished returns the runs that began a change on a cluster and didn't succeed, in the form that reports use.
func unfinished(tx store.Tx, cluster string, now time.Time) (list []Run, err error) {
	records, err := runs.Unfinished(tx, cluster, now)
	if err != nil {
		return nil, err
	}

	for _, r := range records {
		list = append(list, RunOf(r))
	}
	return list, nil
}
