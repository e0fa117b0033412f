// SPDX-License-Identifier: Apache-2.0
// Castellan authors

package main

import (
	"fmt"
	"maps"

	"github.com/anishathalye/porcupine"
)

const producerIDBlock = 1000

// The values of a topic or a voter. A topic that exists has its id as the value, or anyID if no response has named it.
const (
	absent = 0
	anyID  = -1
)

type request struct {
	Action   string `json:"action"`
	Argument int64  `json:"argument"`
}

type response struct {
	Outcome string `json:"outcome"` // ok, refused or unknown
	Value   int64  `json:"value"`
}

// apply is the sequential specification. It returns whether an object with that value accepts the request, the value
// that the response then has, and the object's next value. Every object starts at 0.
func apply(value int64, in request) (accepted bool, result, next int64) {
	switch in.Action {
	case "create": // a topic
		return value == absent, anyID, anyID
	case "delete":
		return value != absent, value, absent
	case "allocate": // a block of producer ids
		return true, value, value + producerIDBlock
	case "upgrade": // a feature
		return in.Argument >= value, 0, in.Argument
	case "downgrade":
		return in.Argument <= value, 0, in.Argument
	case "remove": // a voter, whose value is 1 while it is removed
		return value == 0, 0, 1
	case "add":
		return value == 1, 0, 0
	}
	panic("unknown action " + in.Action)
}

// A request with an unknown outcome never returns, so it can take effect at any later time or after the whole history.
// Equal requests of that kind are interchangeable. The model takes them in the order of their calls, which accepts the
// same histories and spares the search of all their subsets.
type input struct {
	request
	rank int // of an unknown outcome: the number of earlier equal requests with an unknown outcome
}

type state struct {
	value        int64
	unknownTaken map[request]int
}

func step(current state, in input, out response) (bool, state) {
	accepted, result, next := apply(current.value, in.request)
	switch out.Outcome {
	case "refused":
		return !accepted, current
	case "ok":
		if in.Action == "create" {
			next = out.Value
		}
		return accepted && (result == anyID || result == out.Value), state{next, current.unknownTaken}
	case "unknown":
		if current.unknownTaken[in.request] != in.rank {
			return false, current
		}
		if !accepted {
			next = current.value
		}
		taken := maps.Clone(current.unknownTaken)
		taken[in.request]++
		return true, state{next, taken}
	}
	panic("unknown outcome " + out.Outcome)
}

func describe(in request, out response) string {
	call := in.Action
	if in.Action == "upgrade" || in.Action == "downgrade" {
		call = fmt.Sprintf("%s(%d)", in.Action, in.Argument)
	}
	if out.Outcome == "ok" && (out.Value != 0 || in.Action == "allocate") {
		return fmt.Sprintf("%s → %d", call, out.Value)
	}
	return call + " → " + out.Outcome
}

var model = porcupine.Model{
	Init: func() any { return state{unknownTaken: map[request]int{}} },
	Step: func(current, in, out any) (bool, any) { return step(current.(state), in.(input), out.(response)) },
	Equal: func(a, b any) bool {
		return a.(state).value == b.(state).value // The set of operations that led to a state fixes unknownTaken.
	},
	DescribeOperation: func(in, out any) string { return describe(in.(input).request, out.(response)) },
	DescribeState:     func(current any) string { return fmt.Sprint(current.(state).value) },
}
