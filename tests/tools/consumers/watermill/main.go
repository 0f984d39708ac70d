// Two handlers of Watermill with a poison queue. A topic is an exchange, and each handler has a queue.
package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/ThreeDotsLabs/watermill"
	"github.com/ThreeDotsLabs/watermill-amqp/v3/pkg/amqp"
	"github.com/ThreeDotsLabs/watermill/message"
	"github.com/ThreeDotsLabs/watermill/message/router/middleware"
)

var url, name, folder = os.Args[1], os.Args[2], os.Args[3]
var logger = watermill.NopLogger{}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func readMode() string {
	return string(must(os.ReadFile(folder + "/mode")))
}

func bill(order *message.Message) error {
	fmt.Printf("received %s\n", order.Payload)
	for readMode() == "hung" {
		time.Sleep(100 * time.Millisecond)
	}
	if order.Payload[0] == 'A' && readMode() != "repaired" {
		return fmt.Errorf("no price for order %s", order.Payload)
	}
	fmt.Printf("billed %s\n", order.Payload)
	return nil
}

func ship(order *message.Message) error {
	fmt.Printf("shipped %s\n", order.Payload)
	return nil
}

func subscribe(queue string) *amqp.Subscriber {
	config := amqp.NewDurablePubSubConfig(url, amqp.GenerateQueueNameConstant(name+"-"+queue))
	return must(amqp.NewSubscriber(config, logger))
}

func main() {
	publisher := must(amqp.NewPublisher(amqp.NewDurablePubSubConfig(url, nil), logger))
	subscribe("dlq").SubscribeInitialize(name + "-poison")
	router := must(message.NewRouter(message.RouterConfig{}, logger))
	router.AddMiddleware(must(middleware.PoisonQueue(publisher, name+"-poison")))
	router.AddConsumerHandler("billing", name, subscribe("billing"), bill)
	router.AddConsumerHandler("shipping", name, subscribe("shipping"), ship)
	go func() {
		<-router.Running()
		if os.Getenv("SECOND") != "" {
			return
		}
		for _, order := range []string{"A-1", "A-2", "A-3"} {
			publisher.Publish(name, message.NewMessage(watermill.NewUUID(), []byte(order)))
		}
		for number := 0; number < 2000; number++ {
			time.Sleep(300 * time.Millisecond)
			publisher.Publish(name, message.NewMessage(watermill.NewUUID(), fmt.Appendf(nil, "L-%d", number)))
		}
	}()
	router.Run(context.Background())
}
