// Porcupine searches for an order of the requests on each register that explains all their answers.

package main

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

// register is the state of one key; the zero value stands for a key that does not exist.
type register struct {
	value    string
	modified int64
}

var registerModel = porcupine.Model{
	Init: func() any { return register{} },
	Step: func(state, input, _ any) (possible bool, next any) {
		before, request := state.(register), input.(*Request)
		swapFits := request.Expected == before.modified
		switch {
		case !request.Wrote:
			var read register
			for _, kv := range request.Read {
				if kv.Key == request.Key {
					read = register{kv.Value, kv.Modified}
				}
			}
			return read == before && (request.Kind != kindSwap || !swapFits), before
		case request.Kind == kindDelete:
			existed := before.modified != 0
			return request.Revision > before.modified && request.Existed == existed, register{}
		default:
			return request.Revision > before.modified && (request.Kind != kindSwap || swapFits),
				register{request.Value, request.Revision}
		}
	},
}

func checkLinearizable(h *History, log *Log, v Verdict) {
	byKey := map[string][]porcupine.Operation{}
	for _, request := range h.Requests {
		if !strings.HasPrefix(request.Key, registerPrefix) {
			continue
		}
		end := int64(request.Return)
		if request.failed() {
			// A write without an answer counts if a watch saw it, and may take effect at any time.
			request.Revision = log.revisionOf[request.Value]
			if request.Revision == 0 {
				continue
			}
			request.Wrote, end = true, math.MaxInt64
			request.Existed = len(log.events[request.Revision]) > 1
		}
		for _, key := range registersOf(request) {
			part := request
			part.Key = key
			byKey[key] = append(byKey[key],
				porcupine.Operation{Input: &part, Call: int64(request.Call), Return: end})
		}
	}
	for key, requests := range byKey {
		result := porcupine.CheckOperationsTimeout(registerModel, requests, 5*time.Minute)
		if result != porcupine.Ok {
			v.add(linearizable, "%s, %d requests: %s", key, len(requests), result)
		}
	}
}

func registersOf(request Request) (keys []string) {
	if request.Kind != kindList {
		return []string{request.Key}
	}
	for i := range registerCount {
		keys = append(keys, fmt.Sprint(registerPrefix, i))
	}
	return keys
}
