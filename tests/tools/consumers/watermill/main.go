// Two handlers of Watermill with a poison queue. Each has a queue on RabbitMQ, or a consumer group on Redis.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/ThreeDotsLabs/watermill"
	"github.com/ThreeDotsLabs/watermill-amqp/v3/pkg/amqp"
	"github.com/ThreeDotsLabs/watermill-redisstream/pkg/redisstream"
	"github.com/ThreeDotsLabs/watermill/message"
	"github.com/ThreeDotsLabs/watermill/message/router/middleware"
	"github.com/redis/go-redis/v9"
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
	fmt.Printf("bytes %x\n", []byte(order.Payload))
	if order.Metadata.Get(middleware.ReasonForPoisonedKey) != "" {
		fmt.Println("stale failure headers")
	}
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

func connectRedis() *redis.Client {
	return redis.NewClient(must(redis.ParseURL(url)))
}

func openPublisher() message.Publisher {
	if !strings.HasPrefix(url, "amqp") {
		return must(redisstream.NewPublisher(redisstream.PublisherConfig{Client: connectRedis()}, logger))
	}
	subscribe("dlq").(*amqp.Subscriber).SubscribeInitialize(name + "-poison")
	return must(amqp.NewPublisher(amqp.NewDurablePubSubConfig(url, nil), logger))
}

func subscribe(queue string) message.Subscriber {
	if !strings.HasPrefix(url, "amqp") {
		config := redisstream.SubscriberConfig{Client: connectRedis(), ConsumerGroup: queue}
		return must(redisstream.NewSubscriber(config, logger))
	}
	config := amqp.NewDurablePubSubConfig(url, amqp.GenerateQueueNameConstant(name+"-"+queue))
	return must(amqp.NewSubscriber(config, logger))
}

func main() {
	publisher := openPublisher()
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
