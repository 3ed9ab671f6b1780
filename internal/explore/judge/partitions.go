package judge

// When partitions are added, the last input moves there. A correct program may then write other partitions and offsets into
// its results, and no control run has the same. So only markers are compared, unless the program has left out new input.

// hasReadNewPartitions reports whether partitions were added, and the program has fetched the input of each.
func (j *judge) hasReadNewPartitions() bool {
	for topic, s := range j.Sources {
		for partition := range s.Passed {
			_, isOld := j.normal.Sources[topic].Passed[partition]
			if !isOld && !j.hasFetched(topic, partition) {
				return false
			}
		}
	}
	return j.Accident.does(AddsPartitions)
}

// beganBehind reports whether the program has begun at the end of a partition: after a reset, or in a new partition whose
// record it has never fetched.
func (j *judge) beganBehind(s story) bool {
	neverFetched := len(s.places) > 0 && s.find(0, Fetched) < 0
	return j.Input.Reset || (j.Accident.does(AddsPartitions) && neverFetched)
}

// onlyMarkers leaves all but the markers out of a difference.
func (j *judge) onlyMarkers(m *model, d difference) difference {
	if d.BeyondMarkers() || !d.changed.Empty() {
		j.omit("the contents of " + m.name + ", which may name the partitions and offsets of input that has moved")
		d.KeepOnlyMarkers()
	}
	return difference{Difference: d.Difference}
}
