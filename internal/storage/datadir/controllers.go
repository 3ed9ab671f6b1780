package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/log"
)

// This file checks the controllers' files. Several controllers replace each other's files. The only
// controller has a second copy instead, which it updates with each commit.

// copyFile is the second copy of the only controller's file.
const copyFile = "controller-0.copy.db"

// inspectController checks a controller's file by itself. It returns nil if the file is missing.
func (d *Dir) inspectController(name string) (*election.Contents, error) {
	c, err := election.Inspect(d.path(name), configs.Rules{})
	if err != nil || c == nil {
		return nil, err
	}
	if err := d.checkOrigin(name, c.Image.ClusterID); err != nil {
		return nil, err
	}
	return c, nil
}

// controller returns the name and contents of the file that a controller starts from: its own, or
// the second copy. The contents are nil if the file is missing.
func (d *Dir) controller(id int32) (source string, c *election.Contents, err error) {
	name := ControllerFile(id)
	c, err = d.inspectController(name)
	if errors.Is(err, log.ErrInUse) || errors.Is(err, fs.ErrPermission) {
		return "", nil, refuse(err, "")
	}
	if d.options.Controllers == 1 {
		return d.chooseCopy(c, err)
	}
	if c != nil && !d.options.AcceptLoss {
		err = d.checkAge(name, c.Commit, d.commits.get(name))
	}
	if err != nil {
		return "", nil, refuse(err, removeFile)
	}
	return name, c, nil
}

// chooseCopy is [Dir.controller] for the only controller, whose own file has the contents own, or is damaged.
func (d *Dir) chooseCopy(own *election.Contents, damage error) (source string, c *election.Contents, err error) {
	name := ControllerFile(0)
	second, copyDamage := d.inspectController(copyFile)
	d.copyIsCurrent = own != nil && second != nil && own.Commit == second.Commit && own.Last == second.Last
	lastCommit := d.commits.get(name)
	switch {
	case own != nil && own.Commit >= lastCommit:
		// Each commit reaches the copy last, so somebody has replaced one of the files.
		if second != nil && second.Last.Compare(own.Last) > 0 {
			return "", nil, refuse(d.damaged(name, "is older than %s", copyFile), "or remove the one that you do not want to keep")
		}
		return name, own, nil
	case second != nil && second.Commit >= lastCommit:
		return copyFile, second, nil
	case own != nil || second != nil:
		return d.chooseOlder(own, second, damage)
	case damage != nil:
		return "", nil, refuse(both(damage, copyDamage), restoreAll)
	}
	return name, nil, nil
}

// chooseOlder is [Dir.chooseCopy] if no intact file has the last commit. That needs AcceptLoss.
func (d *Dir) chooseOlder(own, second *election.Contents, damage error) (source string, c *election.Contents, err error) {
	source, c = ControllerFile(0), own
	if own == nil || (second != nil && second.Commit > own.Commit) {
		source, c = copyFile, second
	}
	older := d.checkAge(source, c.Commit, d.commits.get(ControllerFile(0)))
	if !d.options.AcceptLoss {
		return "", nil, refuse(both(damage, older), restoreAll)
	}
	d.options.Warn(fmt.Sprintf("%v. This start loses those changes of the metadata", older))
	return source, c, nil
}

// both is errors.Join on one line.
func both(a, b error) error {
	if a == nil || b == nil {
		return cmp.Or(a, b)
	}
	return fmt.Errorf("%w; %w", a, b)
}

// checkControllers finds the newest metadata. Half of the files are enough: a majority has each
// committed entry.
func (d *Dir) checkControllers() error {
	var last log.Progress
	for id := range int32(d.options.Controllers) {
		source, c, err := d.controller(id)
		if err != nil {
			return err
		}
		if c == nil {
			d.lostControllers = append(d.lostControllers, ControllerFile(id))
			continue
		}
		d.images = append(d.images, c.Image)
		if c.Last.Compare(last) > 0 {
			last = c.Last
			d.newest = source
			d.Image = c.Image
			d.StaticMinISR = c.StaticMinISR
			d.removals = c.Removals
		}
	}
	used := len(d.Brokers)+len(d.nodes(BrokerFile)) > 0 // brokers start after the controllers
	if used && 2*len(d.lostControllers) > d.options.Controllers {
		return refuse(d.damaged(strings.Join(d.lostControllers, ", "), "is missing or empty"), restoreAll)
	}
	d.ClusterID = cmp.Or(d.ClusterID, d.Image.ClusterID)
	return nil
}

// prepareControllers replaces the files that checkControllers has found bad.
func (d *Dir) prepareControllers() error {
	for _, name := range d.lostControllers {
		if d.newest == "" {
			_ = os.Remove(d.path(name)) // it is missing, or has no entries
			continue
		}
		if err := d.duplicate(d.newest, name); err != nil {
			return err
		}
	}
	if d.options.Controllers > 1 {
		return nil
	}
	return d.alignCopies(d.newest)
}

// alignCopies makes the only controller's file and its second copy equal to source, which is one
// of them, or "" in a new directory.
func (d *Dir) alignCopies(source string) error {
	switch source {
	case "":
		_ = os.Remove(d.path(copyFile)) // it is missing, or has no entries
	case copyFile:
		return d.restoreController()
	default:
		if d.copyIsCurrent {
			return nil
		}
		if err := d.duplicate(source, copyFile); err != nil {
			d.abandonCopy(err)
		}
	}
	return nil
}

// restoreController replaces the only controller's file with the second copy.
func (d *Dir) restoreController() error {
	name := ControllerFile(0)
	problem := "is missing"
	if exists(d.path(name)) {
		aside, err := d.setAside(name)
		if err != nil {
			return err
		}
		problem = "is damaged or an older copy, and is kept as " + filepath.Base(aside)
	}
	d.options.Warn(d.damaged(name, "%s. The controller starts from its second copy, %s", problem, copyFile).Error())
	return d.duplicate(copyFile, name)
}

// abandonCopy removes a second copy that cannot be updated, so that it is never taken for a current one.
func (d *Dir) abandonCopy(err error) {
	_ = os.Remove(d.path(copyFile)) // if it stays, the file commits exposes it
	d.sync()
	d.options.Warn(fmt.Sprintf("the metadata has no second copy until the next start: cannot write %s: %v", d.path(copyFile), err))
}

// copyPath returns the path of the second copy that a node must update, or "".
func (d *Dir) copyPath(name string) string {
	if d.options.Controllers > 1 || name != ControllerFile(0) {
		return ""
	}
	abandoned := exists(d.path(name)) && !exists(d.path(copyFile))
	if abandoned {
		return ""
	}
	return d.path(copyFile)
}

// duplicate replaces a small file with a copy of another.
func (d *Dir) duplicate(from, to string) error {
	data, err := os.ReadFile(d.path(from))
	if err != nil {
		return err
	}
	if exists(d.path(to)) {
		return d.write(to, to, data)
	}
	return d.write(to, from, data)
}

// CheckController checks the file of a controller that restarts in a running cluster. The file of
// the only controller is restored from its second copy if needed.
func (d *Dir) CheckController(id int32) error {
	source, c, err := d.controller(id)
	switch {
	case err != nil:
		return err
	case c == nil:
		return refuse(d.damaged(ControllerFile(id), "is missing or empty"), "or restart the whole cluster if it has other controllers")
	case d.options.Controllers > 1:
		return nil
	}
	return d.alignCopies(source)
}
