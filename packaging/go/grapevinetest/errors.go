package grapevinetest

import (
	"encoding/json"
	"errors"

	"github.com/hyperledger/fabric-protos-go-apiv2/gateway"
	"google.golang.org/grpc/status"
)

// A failedCall has the text and status of the gateway's error, and lets Message find the call in its network.
type failedCall struct {
	error
	id      string
	network *process
}

func (c *failedCall) Unwrap() error              { return c.error }
func (c *failedCall) GRPCStatus() *status.Status { return status.Convert(c.error) }

// explain returns nothing if the network has stopped, or the call has not reached it.
func (c *failedCall) explain() (lines string) {
	var described struct{ Call map[string]any }
	output, err := c.network.run(nil, "tx", c.id, "--json")
	if err != nil || json.Unmarshal([]byte(output), &described) != nil {
		return ""
	}
	for _, name := range []string{"panic", "cause", "remedy"} {
		if text, ok := described.Call[name].(string); ok {
			lines += "\n" + name + ": " + text
		}
	}
	return lines
}

// Message returns the text of an error together with what the peers have answered, which has the chaincode's own
// message. Fabric's client keeps that in the error's details. While the network runs, it adds the remedy that the
// network's output has for the call. The text is empty if there is no error.
func Message(err error) string {
	if err == nil {
		return ""
	}
	text := err.Error()
	for _, detail := range status.Convert(err).Details() {
		if answer, ok := detail.(*gateway.ErrorDetail); ok {
			text += "\n" + answer.GetMspId() + ": " + answer.GetMessage()
		}
	}
	if call := (*failedCall)(nil); errors.As(err, &call) {
		text += call.explain()
	}
	return text
}
