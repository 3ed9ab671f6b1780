package assignor

import (
	"cmp"
	"container/heap"
	"slices"
)

// Task is a part of a Kafka Streams application: a partition of a subtopology.
type Task struct {
	Subtopology string
	Partition   int32
}

// Compare orders tasks by subtopology and partition.
func (t Task) Compare(o Task) int {
	return cmp.Or(cmp.Compare(t.Subtopology, o.Subtopology), cmp.Compare(t.Partition, o.Partition))
}

func byPartition(a, b Task) int {
	return cmp.Or(cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Subtopology, b.Subtopology))
}

// Tasks are tasks of a member: those that it runs, and those whose state it only copies.
type Tasks struct{ Active, Standby []Task }

// StreamsMember is a member of a streams group with its current tasks.
type StreamsMember struct {
	ID        string
	ProcessID string // Members of one process share their state.
	Tasks
	// Offsets say for each task how much of its state the member has.
	Offsets map[Task]int64
}

// Sticky is the assignor of streams groups (StickyTaskAssignor). Tasks stay where they are, or
// go where their state is, unless a member then has more than its share. The others go to the
// processes with the fewest tasks for each member. A process has a task only once.
type Sticky struct {
	// Standbys is the number of standby tasks for each stateful task.
	Standbys int
}

// Name returns "sticky".
func (Sticky) Name() string { return "sticky" }

// Assign returns the new tasks by member id. All lists may come in any order.
func (s Sticky) Assign(members []StreamsMember, tasks, stateful []Task) map[string]*Tasks {
	if len(members) == 0 {
		return nil
	}
	a := &stickyAssignment{
		active: map[Task]*place{}, standby: map[Task][]*place{}, result: map[string]*Tasks{},
		activeQuota: newQuota(len(tasks), len(members)),
		quota:       newQuota(len(tasks)+s.Standbys*len(stateful), len(members)),
	}
	a.enter(members)
	a.assignActive(slices.Clone(tasks))
	if s.Standbys > 0 {
		a.assignStandbys(slices.Clone(stateful), s.Standbys)
	}
	return a.result
}

// place is a member in its process.
type place struct {
	id      string
	process *process
	tasks   int
}

// process has the members with one process id (ProcessState).
type process struct {
	members []*place
	tasks   map[Task]bool
	queue   *queue[*place] // nil: has to be made again
}

func (p *process) load() float64 { return float64(len(p.tasks)) / float64(len(p.members)) }

type stickyAssignment struct {
	processes []*process
	// active and standby are where the tasks are now, or their state is.
	active  map[Task]*place
	standby map[Task][]*place
	result  map[string]*Tasks
	// activeQuota is for the assignment of active tasks, quota for all.
	activeQuota, quota quota
}

// quota is the share of a member, of the tasks that are left for members below their share.
type quota struct{ tasks, members, each int }

func newQuota(tasks, members int) quota {
	return quota{tasks, members, (tasks + members - 1) / members}
}

// given notes that a member has n tasks now.
func (q *quota) given(n int) {
	if n != q.each {
		return
	}
	*q = quota{tasks: q.tasks - n, members: q.members - 1}
	if q.members > 0 {
		*q = newQuota(q.tasks, q.members)
	}
}

// enter sorts members and processes as Java's hash tables do: ties are resolved in that order.
func (a *stickyAssignment) enter(members []StreamsMember) {
	hash := func(s string) int32 { return int32(javaHash(s)) }
	ids := newHashSet(hash, 16)
	byID := map[string]*StreamsMember{}
	for _, m := range members {
		ids.add(m.ID)
		byID[m.ID] = &m
	}
	processIDs := newHashSet(hash, len(members))
	processIDs.prepends = true
	processes := map[string]*process{}
	type standby struct {
		at     *place
		rank   int // 0 for a standby task, 1 where only its state is
		offset int64
	}
	standbys := map[Task][]standby{}
	for _, id := range ids.order() {
		m := byID[id]
		processIDs.add(m.ProcessID)
		p := processes[m.ProcessID]
		if p == nil {
			p = &process{tasks: map[Task]bool{}}
			processes[m.ProcessID] = p
		}
		at := &place{id: id, process: p}
		p.members = append(p.members, at)
		a.result[id] = &Tasks{}
		for _, t := range m.Active {
			a.active[t] = at
		}
		for _, t := range m.Standby {
			standbys[t] = append(standbys[t], standby{at, 0, m.Offsets[t]})
		}
		for t, offset := range m.Offsets {
			if !slices.Contains(m.Standby, t) {
				standbys[t] = append(standbys[t], standby{at, 1, offset})
			}
		}
	}
	for t, all := range standbys {
		slices.SortStableFunc(all, func(x, y standby) int {
			return cmp.Or(cmp.Compare(x.rank, y.rank), cmp.Compare(y.offset, x.offset))
		})
		for _, s := range all {
			a.standby[t] = append(a.standby[t], s.at)
		}
	}
	for _, id := range processIDs.order() {
		p := processes[id]
		order := newHashSet(func(m *place) int32 { return hash(m.id) }, 16)
		for _, m := range p.members {
			order.add(m)
		}
		p.members = order.order()
		a.processes = append(a.processes, p)
	}
}

// give assigns a task to a member.
func (a *stickyAssignment) give(to *place, t Task, active bool) {
	to.tasks++
	to.process.tasks[t] = true
	r := a.result[to.id]
	if active {
		r.Active = append(r.Active, t)
		a.activeQuota.given(to.tasks)
	} else {
		r.Standby = append(r.Standby, t)
	}
	a.quota.given(to.tasks)
}

// giveBack assigns a task to a member that had it, unless there is none or it has its share.
func (a *stickyAssignment) giveBack(to *place, t Task, active bool) bool {
	share := a.quota.each
	if active {
		share = a.activeQuota.each
	}
	if to == nil || to.tasks >= share {
		return false
	}
	to.process.queue = nil
	a.give(to, t, active)
	return true
}

func (a *stickyAssignment) assignActive(tasks []Task) {
	slices.SortFunc(tasks, byPartition)
	tasks = slices.DeleteFunc(tasks, func(t Task) bool { return a.giveBack(a.active[t], t, true) })
	tasks = slices.DeleteFunc(tasks, func(t Task) bool { return a.giveBack(leastLoaded(a.standby[t]), t, true) })
	slices.SortFunc(tasks, Task.Compare)
	queue := newQueue(a.processes, (*process).load)
	for _, t := range tasks {
		p := heap.Pop(queue).(*process)
		a.giveAny(p, t, true)
		heap.Push(queue, p)
	}
}

func (a *stickyAssignment) assignStandbys(tasks []Task, each int) {
	type missing struct {
		task  Task
		count int
	}
	var rest []missing
	slices.SortFunc(tasks, func(x, y Task) int { return byPartition(y, x) })
	for _, t := range tasks {
		for i := range each {
			if was := a.active[t]; was != nil && !was.process.tasks[t] && a.giveBack(was, t, false) {
				continue
			}
			others := slices.DeleteFunc(slices.Clone(a.standby[t]), func(m *place) bool { return m.process.tasks[t] })
			if !a.giveBack(leastLoaded(others), t, false) {
				rest = append(rest, missing{t, each - i})
				break
			}
		}
	}
	slices.SortFunc(rest, func(x, y missing) int { return y.task.Compare(x.task) })
	queue := newQueue(a.processes, (*process).load)
	for _, m := range rest {
		for range m.count {
			a.giveStandby(queue, m.task)
		}
	}
}

// giveStandby assigns a standby task to the least loaded process that does not have the task,
// if there is one.
func (a *stickyAssignment) giveStandby(queue *queue[*process], t Task) {
	if queue.Len() == 0 {
		return
	}
	p := heap.Pop(queue).(*process)
	if p.tasks[t] {
		a.giveStandby(queue, t)
	} else {
		a.giveAny(p, t, false)
	}
	heap.Push(queue, p)
}

// giveAny assigns a task to the process's member with the fewest tasks.
func (a *stickyAssignment) giveAny(p *process, t Task, active bool) {
	if p.queue == nil {
		p.queue = newQueue(p.members, func(m *place) float64 { return float64(m.tasks) })
	}
	m := heap.Pop(p.queue).(*place)
	a.give(m, t, active)
	heap.Push(p.queue, m)
}

// leastLoaded returns the member that has both fewer tasks and a less loaded process than those
// before it, or nil (findPrevMemberWithLeastLoad).
func leastLoaded(members []*place) (best *place) {
	for _, m := range members {
		if best == nil || m.process.load() < best.process.load() && m.tasks < best.tasks {
			best = m
		}
	}
	return best
}

// queue is a heap that resolves ties as Java's PriorityQueue does.
type queue[T any] struct {
	items []T
	load  func(T) float64
}

func newQueue[T any](items []T, load func(T) float64) *queue[T] {
	q := &queue[T]{load: load}
	for _, i := range items {
		heap.Push(q, i)
	}
	return q
}

func (q *queue[T]) Len() int           { return len(q.items) }
func (q *queue[T]) Less(i, j int) bool { return q.load(q.items[i]) < q.load(q.items[j]) }
func (q *queue[T]) Swap(i, j int)      { q.items[i], q.items[j] = q.items[j], q.items[i] }
func (q *queue[T]) Push(x any)         { q.items = append(q.items, x.(T)) }
func (q *queue[T]) Pop() any {
	last := len(q.items) - 1
	x := q.items[last]
	q.items = q.items[:last]
	return x
}
