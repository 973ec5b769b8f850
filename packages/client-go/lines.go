package holdfast

import "encoding/hex"

const lineBytesMax = 16384

// A message is a line to the agent.
type message struct {
	Kind       string  `json:"kind"`
	Version    int     `json:"version,omitempty"`
	Name       string  `json:"name,omitempty"`
	PID        int     `json:"pid,omitempty"`
	Token      string  `json:"token,omitempty"`
	MayBlockMs int64   `json:"mayBlockMs,omitempty"`
	Sent       *int64  `json:"sent,omitempty"`
	Recall     *int64  `json:"recall,omitempty"`
	Call       int64   `json:"call,omitempty"`
	Lock       int64   `json:"lock,omitempty"`
	NameHex    bytes   `json:"nameHex,omitempty"`
	SpaceHex   bytes   `json:"spaceHex,omitempty"`
	Mode       Mode    `json:"mode,omitempty"`
	Start      *uint64 `json:"start,omitempty,string"`
	End        *uint64 `json:"end,omitempty,string"`
	Label      string  `json:"label,omitempty"`
	Value      *bytes  `json:"value,omitempty"`
	UseValue   bool    `json:"useValue,omitempty"`
	Invalidate bool    `json:"invalidate,omitempty"`
	NoQueue    bool    `json:"noQueue,omitempty"`
	AnyOrder   bool    `json:"anyOrder,omitempty"`
	Notify     bool    `json:"notify,omitempty"`
	Alone      bool    `json:"alone,omitempty"`
}

// A reply is a line from the agent.
type reply struct {
	Kind, Outcome, Reason, Detail     string
	Call, Lock, Sent, TrustMs, Recall int64
	Mode                              Mode
	Token, Start                      uint64  `json:",string"`
	End                               *uint64 `json:",string"`
	Value                             *bytes
	Valid                             *bool
}

// grant returns what a completion says that its lock has.
func (r *reply) grant() grant {
	if r.End == nil {
		return grant{r.Mode, whole, r.Token}
	}
	return grant{r.Mode, Range{r.Start, *r.End}, r.Token}
}

// bytes travel as hexadecimal text. So do names, because a string need not be UTF-8.
type bytes []byte

func (b bytes) MarshalText() ([]byte, error) {
	return []byte(hex.EncodeToString(b)), nil
}

func (b *bytes) UnmarshalText(text []byte) (err error) {
	*b, err = hex.DecodeString(string(text))
	return err
}
