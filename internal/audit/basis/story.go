package basis

import (
	"strings"

	"github.com/minikafka/minikafka/internal/audit/advice"
)

// Story are the parts of the text in their order. Each is empty, or ends with a line end.
type Story struct {
	// Paragraphs are the verdict and the findings.
	Paragraphs []string
	// Timeline and Notes may begin with an empty line.
	Timeline, Notes string
	// Libraries are those whose safe configs help. Some may be "".
	Libraries []string
}

// WithoutConfigs returns the text without the safe configs at its end.
func (p Story) WithoutConfigs() string {
	return strings.Join(p.Paragraphs, "\n") + p.Timeline + p.Notes
}

// For returns the whole text, with the safe configs as a framework spells them. The framework may be "".
func (p Story) For(framework string) string {
	configs := advice.SafeConfigsIn(framework, p.Libraries)
	if configs == "" {
		return p.WithoutConfigs()
	}
	return p.WithoutConfigs() + "\n" + configs + "\n"
}
