// Calls providers over HTTP and gRPC with OpenTelemetry's default instrumentation, and prints each call's outcome.
//
// Arguments: the port for metrics, then a URL or a gRPC address for each provider.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"
	"go.opentelemetry.io/contrib/instrumentation/google.golang.org/grpc/otelgrpc"
	"go.opentelemetry.io/contrib/instrumentation/net/http/otelhttp"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/exporters/prometheus"
	"go.opentelemetry.io/otel/sdk/metric"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/types/known/emptypb"
)

const timeout = 500 * time.Millisecond
const interval = 100 * time.Millisecond

func prepareHTTP(url string) func() error {
	client := http.Client{Transport: otelhttp.NewTransport(http.DefaultTransport), Timeout: timeout}
	return func() error {
		response, err := client.Get(url)
		if err != nil {
			return err
		}
		response.Body.Close()
		if response.StatusCode >= 500 {
			return errors.New(response.Status)
		}
		return nil
	}
}

func prepareGRPC(address string) func() error {
	plain := grpc.WithTransportCredentials(insecure.NewCredentials())
	connection, err := grpc.NewClient(address, plain, grpc.WithStatsHandler(otelgrpc.NewClientHandler()))
	if err != nil {
		log.Fatal(err)
	}
	return func() error {
		limited, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		// Otherwise the pause before the next connection would outlast the test's short phases.
		connection.ResetConnectBackoff()
		service := "shop.Port" + address[strings.LastIndex(address, ":")+1:]
		return connection.Invoke(limited, "/"+service+"/Get", &emptypb.Empty{}, &emptypb.Empty{})
	}
}

func repeat(target string, call func() error) {
	for range time.Tick(interval) {
		go func() {
			isGood := call() == nil
			fmt.Println("call", time.Now().UnixMilli(), target, isGood)
		}()
	}
}

func main() {
	exporter, err := prometheus.New()
	if err != nil {
		log.Fatal(err)
	}
	otel.SetMeterProvider(metric.NewMeterProvider(metric.WithReader(exporter)))
	for _, target := range os.Args[2:] {
		if strings.HasPrefix(target, "http:") {
			go repeat(target, prepareHTTP(target))
		} else {
			go repeat(target, prepareGRPC(target))
		}
	}
	log.Fatal(http.ListenAndServe("127.0.0.1:"+os.Args[1], promhttp.Handler()))
}
