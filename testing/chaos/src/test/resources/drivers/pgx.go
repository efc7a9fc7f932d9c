// Runs the query for each connection string of the input, and prints one line for each.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"

	"github.com/jackc/pgx/v4"
)

func main() {
	ctx := context.Background()
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		var answer string
		client, err := pgx.Connect(ctx, input.Text())
		if err == nil {
			err = client.QueryRow(ctx, os.Args[1]).Scan(&answer)
			client.Close(ctx)
		}
		if err != nil {
			answer = fmt.Sprintf("%q", err)
		}
		fmt.Println(answer)
	}
}
