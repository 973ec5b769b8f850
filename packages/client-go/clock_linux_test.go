package holdfast

import (
	"fmt"
	"os"
	"testing"
)

// The kernel's uptime counts a suspend, too.
func TestTheClockIsTheUptime(t *testing.T) {
	before := systemClock().Seconds()
	text, err := os.ReadFile("/proc/uptime")
	after := systemClock().Seconds()
	must(t, err)
	var uptime float64
	_, err = fmt.Sscan(string(text), &uptime)
	must(t, err)
	if uptime < before-1 || uptime > after+1 {
		t.Fatalf("the uptime %v is not between %v and %v", uptime, before, after)
	}
}
