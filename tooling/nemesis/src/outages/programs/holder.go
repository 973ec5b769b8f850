// Holds a lock, and says so until it is lost.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"holdfast.example/holdfast"
)

func main() {
	ctx, space, name := context.Background(), os.Args[1], os.Args[2]
	client, err := holdfast.Connect(ctx, nil)
	if err != nil {
		log.Fatal(err)
	}
	lock, err := client.Lock(ctx, name, &holdfast.Options{Space: space})
	if err != nil {
		log.Fatal(err)
	}
	for at := time.Now(); lock.Check() == nil; at = time.Now() {
		fmt.Println("held", name, at.UnixMilli())
		time.Sleep(50 * time.Millisecond)
	}
	log.Fatal(lock.Check())
}
