package holdfast

import (
	"encoding/hex"
	"encoding/json"
)

const lineBytesMax = 16384

// A message is a line to the agent.
type message struct {
	nest []*Lock // the locks in which the call is nested

	Kind       string  `json:"kind"`
	Version    int     `json:"version,omitempty"`
	Name       string  `json:"name,omitempty"`
	PID        int     `json:"pid,omitempty"`
	Token      string  `json:"token,omitempty"`
	MayBlockMs *int64  `json:"mayBlockMs,omitempty"`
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
	TimeoutMs  int64   `json:"timeoutMs,omitempty"`
	AnyOrder   bool    `json:"anyOrder,omitempty"`
	Notify     bool    `json:"notify,omitempty"`
	Alone      bool    `json:"alone,omitempty"`

	Holds     string  `json:"holds,omitempty"`
	Slots     *int    `json:"slots,omitempty"`
	Weight    *int    `json:"weight,omitempty"`
	About     string  `json:"about,omitempty"`
	Known     *uint64 `json:"known,omitempty,string"`
	EveryMs   *int64  `json:"everyMs,omitempty"`
	Tick      string  `json:"tick,omitempty"`
	AtLeastMs *int64  `json:"atLeastMs,omitempty"`
	DueAt     int64   `json:"dueAt,omitempty"`
	TakeOver  bool    `json:"takeOver,omitempty"`
	Done      bool    `json:"done,omitempty"`
	Unused    bool    `json:"unused,omitempty"`

	Inferred bool `json:"inferred,omitempty"`
	Scoped   bool `json:"scoped,omitempty"`
}

func named(kind, space, name string) message {
	return message{Kind: kind, SpaceHex: bytes(space), NameHex: bytes(name)}
}

func (m *message) line() []byte {
	text, _ := json.Marshal(m) // No field has a type that can fail.
	return append(text, '\n')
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
	Revision, CallsMax, PID, Count    int
	Code, About                       string
	Name, Host, Session, Label        string
	ForMs                             int64
	Orphan                            bool

	holders []Holder // from the lines before a completion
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
