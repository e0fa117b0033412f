// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// porcupine HISTORY FOLDER: checks a history of metadata changes for linearizability.
//
// HISTORY is a JSON array of operations. A history is linearizable if that of each object is. The program prints
// {object: "Ok", "Illegal" or "Unknown"}, and draws each object that is not Ok as FOLDER/OBJECT.html.
package main

import (
	"cmp"
	"encoding/json"
	"log"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

const timeout = 2 * time.Minute // for one object, whose result is then Unknown

type operation struct {
	request
	response
	Client int    `json:"client"`
	Object string `json:"object"`
	Call   int64  `json:"call_ns"`
	Return int64  `json:"return_ns"`
}

// convert returns the history of one object. An unknown outcome returns after all other operations. Its client has
// continued meanwhile, so it gets a row of its own in the picture.
func convert(operations []operation) []porcupine.Operation {
	slices.SortStableFunc(operations, func(a, b operation) int { return cmp.Compare(a.Call, b.Call) })
	var end int64
	var lastRow int
	for _, each := range operations {
		end, lastRow = max(end, each.Return+1), max(lastRow, each.Client)
	}
	var history []porcupine.Operation
	ranks := map[request]int{}
	for _, each := range operations {
		in := input{each.request, ranks[each.request]}
		if each.Outcome == "unknown" {
			ranks[each.request]++
			lastRow++
			each.Client, each.Return = lastRow, end
		}
		history = append(history, porcupine.Operation{
			ClientId: each.Client, Input: in, Call: each.Call, Output: each.response, Return: each.Return,
		})
	}
	return history
}

func exitOn(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: porcupine HISTORY FOLDER")
	}
	text, err := os.ReadFile(os.Args[1])
	exitOn(err)
	var operations []operation
	exitOn(json.Unmarshal(text, &operations))
	objects := map[string][]operation{}
	for _, each := range operations {
		objects[each.Object] = append(objects[each.Object], each)
	}
	results := map[string]porcupine.CheckResult{}
	for object, own := range objects {
		result, info := porcupine.CheckOperationsVerbose(model, convert(own), timeout)
		results[object] = result
		if result != porcupine.Ok {
			exitOn(porcupine.VisualizePath(model, info, filepath.Join(os.Args[2], object+".html")))
		}
	}
	exitOn(json.NewEncoder(os.Stdout).Encode(results))
}
