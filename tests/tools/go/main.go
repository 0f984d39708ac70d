// Calls providers through a generated package. Takes pairs of contract and URL, and prints each status, or 0.
package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"strings"

	"caller/resilience"
)

// post doesn't use net/http, which takes much longer to compile than the test takes to run.
func post(ctx context.Context, url string) (status int, err error) {
	connection, err := net.Dial("tcp", strings.TrimPrefix(url, "http://"))
	if err != nil {
		return 0, err
	}
	defer connection.Close()
	defer context.AfterFunc(ctx, func() { connection.Close() })()
	fmt.Fprint(connection, "POST / HTTP/1.1\r\n\r\n")
	_, err = fmt.Fscanf(connection, "HTTP/1.1 %d", &status)
	return status, err
}

func main() {
	for pair := os.Args[1:]; len(pair) > 0; pair = pair[2:] {
		status, _ := resilience.Do(context.Background(), pair[0], func(ctx context.Context) (int, error) { return post(ctx, pair[1]) })
		fmt.Println(status)
	}
}
