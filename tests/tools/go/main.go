// Calls providers through a generated package. Reads a list of requests, and prints each status, or 0.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/url"
	"os"
	"strings"
	"time"

	"caller/resilience"
)

type request struct {
	Contract, Endpoint, Method, Path string
	Headers                          map[string]string
	Size, Pause                      int
}

// send doesn't use net/http, which takes much longer to compile than the test takes to run.
func (r request) send(ctx context.Context) (status int, err error) {
	endpoint, err := url.Parse(r.Endpoint)
	if err != nil {
		return 0, err
	}
	connection, err := net.Dial("tcp", endpoint.Host)
	if err != nil {
		return 0, err
	}
	defer connection.Close()
	defer context.AfterFunc(ctx, func() { connection.Close() })()
	fmt.Fprintf(connection, "%s %s%s HTTP/1.1\r\n", r.Method, endpoint.Path, r.Path)
	for name, value := range r.Headers {
		fmt.Fprintf(connection, "%s: %s\r\n", name, value)
	}
	fmt.Fprintf(connection, "Content-Length: %d\r\n\r\n%s", r.Size, strings.Repeat("x", r.Size))
	_, err = fmt.Fscanf(connection, "HTTP/1.1 %d", &status)
	return status, err
}

func main() {
	var requests []request
	if err := json.NewDecoder(os.Stdin).Decode(&requests); err != nil {
		panic(err)
	}
	for _, request := range requests {
		time.Sleep(time.Duration(request.Pause) * time.Millisecond)
		status, _ := resilience.Do(context.Background(), request.Contract, request.send)
		fmt.Println(status)
	}
}
