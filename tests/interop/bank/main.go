// Bank is the chaincode and the application of the soak test and of the rolling upgrade.
//
//	bank chaincode PACKAGE_ID ADDRESS
//	bank application [OPTION...] PEER=PORT...
//
// The application sends transactions until it gets SIGTERM. Then it compares every peer with the first one, which must
// be a Fabric peer, prints a table row for each check, and writes a page with plots. Its status is 1 if a check fails.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"
)

func main() {
	err := errors.New("usage: bank chaincode PACKAGE_ID ADDRESS | bank application [OPTION...] PEER=PORT...")
	if len(os.Args) == 4 && os.Args[1] == "chaincode" {
		err = serveChaincode(os.Args[2], os.Args[3])
	} else if len(os.Args) > 2 && os.Args[1] == "application" {
		err = runApplication(os.Args[2:])
	}
	if err != nil {
		log.Fatal(err)
	}
}

func runApplication(arguments []string) error {
	flags := flag.NewFlagSet("application", flag.ExitOnError)
	folder := flags.String("network", "", "the network's folder, which also gets report.html")
	item := flags.String("item", "soak", "the first column of the printed rows")
	seed := flags.Int64("seed", 1, "chooses the transactions")
	rate := flags.Int("rate", 10, "calls a second")
	purges := flags.Bool("purges", true, "whether to purge private data, which needs the capability V2_5")
	steady := flags.String("steady", "", "a peer that is never restarted, and must not grow")
	latecomer := flags.String("latecomer", "", "a peer that joins from snapshots, and so has no listener")
	if err := flags.Parse(arguments); err != nil {
		return err
	}
	if *rate < 1 || flags.NArg() == 0 {
		return errors.New("the rate must be positive, and at least one peer must be named")
	}
	members, err := connectAll(*folder, flags.Args())
	if err != nil {
		return err
	}
	running, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()

	if _, err := members[0].contract.SubmitTransaction("open"); err != nil {
		return fmt.Errorf("the accounts cannot be opened: %w", err)
	}
	checks := audit{members: members, load: newLoad(members, *seed, *purges), deadline: time.Now().Add(settlingTime)}
	if err := checks.finally(hasTotal); err != nil {
		return err
	}
	log.Print("the accounts are open")
	for _, member := range members {
		if member.name != *latecomer {
			checks.listeners = append(checks.listeners, listen(member))
		}
	}
	start := time.Now()
	sampled := make(chan []sample)
	go func() { sampled <- takeSamples(running, members, *steady, checks.load) }()
	checks.load.run(running, *rate)
	samples := <-sampled

	results := checks.run()
	if *steady != "" {
		results = append(results, checkGrowth(samples, *steady, members[0].name))
	}
	var failure error
	for _, result := range results {
		fmt.Printf("| %s | %s | %s | %s |\n", *item, result.What, result.Verdict, result.Evidence)
		if result.Verdict == failed {
			failure = errors.New("a check has failed")
		}
	}
	faults, err := readFaults(filepath.Join(*folder, "faults"), start)
	page := report{Title: fmt.Sprintf("%s, seed %d", *item, *seed), Results: results, Faults: faults}
	return errors.Join(failure, err, page.write(filepath.Join(*folder, "report.html"), members, samples))
}
