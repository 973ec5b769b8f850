// Command pairs reads a time in ms from each line, locks and unlocks for that
// long, and writes the median time of a pair in ms.
package main

import (
	"context"
	"fmt"
	"log"
	"sort"
	"time"

	"holdfast"
)

func main() {
	client, err := holdfast.Connect(context.Background(), nil)
	must(err)
	defer client.Close()
	for {
		var forMs float64
		if _, err := fmt.Scan(&forMs); err != nil {
			return
		}
		var times []float64
		for begin := time.Now(); time.Since(begin).Seconds()*1000 < forMs || times == nil; {
			from := time.Now()
			pair(client)
			times = append(times, time.Since(from).Seconds()*1000)
		}
		sort.Float64s(times)
		fmt.Println(times[len(times)/2])
	}
}

func pair(client *holdfast.Client) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	lock, err := client.Lock(ctx, "lane/0", nil)
	must(err)
	must(lock.Unlock(ctx))
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
