// Compare runs real peers under equal faults, and compares what their clients see. See README.md.
//
// It starts itself as "compare side FOLDER" for each network, and as "compare chaincode PACKAGE_ID ADDRESS".
package main

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"comparison/plan"
	"comparison/verdict"
)

var (
	errMissedGoal = errors.New("a goal or a target is missed")
	errSkipped    = errors.New("skipped")
)

func main() {
	var err error
	switch {
	case len(os.Args) == 4 && os.Args[1] == "chaincode":
		err = serveChaincode(os.Args[2], os.Args[3])
	case len(os.Args) == 3 && os.Args[1] == "side":
		err = runSide(os.Args[2])
	default:
		err = compare()
	}
	if err == nil {
		return
	}
	fmt.Fprintln(os.Stderr, err)
	switch {
	case errors.Is(err, errMissedGoal):
		os.Exit(1)
	case errors.Is(err, errSkipped):
		os.Exit(77)
	}
	os.Exit(2)
}

func compare() error {
	seeds := flag.String("seeds", "1", "the seeds, as in 7 or 1-20,31")
	suite := flag.String("suite", string(plan.General), "what the seeds draw: general, spares or partitions")
	count := flag.Int("count", 10, "how many faults each seed draws")
	onlyFabric3 := flag.Bool("fabric3", false, "use Fabric 3 where a seed draws Fabric 2")
	faults := flag.String("faults", "", "faults that replace the seed's, as in partition,kill:peer0.org2,freeze-orderer:leader@20s")
	results := flag.String("results", inCheckout("build/comparison"), "the folder for histories and logs")
	jobs := flag.Int("jobs", 1, "how many seeds run at once")
	once := flag.Bool("once", false, "run the control only once, which is cheaper but needs more faults to show a surplus")
	printsPlan := flag.Bool("plan", false, "print the plans, and run nothing")
	sumsUp := flag.Bool("sum", false, "sum up the stored results of the seeds, and run nothing")
	flag.Parse()
	if flag.NArg() > 0 || *jobs < 1 || *count < 1 {
		return errors.New("only options are allowed, and --jobs and --count must be positive; see --help")
	}
	plans, planErr := drawPlans(*seeds, plan.Options{Suite: plan.Suite(*suite), Count: *count, OnlyFabric3: *onlyFabric3,
		Faults: strings.Fields(strings.ReplaceAll(*faults, ",", " "))})
	folder, folderErr := filepath.Abs(*results)
	if err := errors.Join(planErr, folderErr); err != nil {
		return err
	}
	if *printsPlan {
		for _, p := range plans {
			fmt.Println(p)
			for _, fault := range p.Faults {
				fmt.Println("   ", fault)
			}
		}
		return nil
	}
	c := comparison{results: folder, sides: verdict.Sides}
	if *once {
		c.sides = c.sides[:2]
	}
	if !*sumsUp {
		if err := prepare(plans); err != nil {
			return err
		}
		log.Print("histories and logs go to ", folder)
		if err := c.runSeeds(plans, *jobs); err != nil {
			log.Print(err)
		}
	}
	return c.report(plans)
}

func drawPlans(seeds string, options plan.Options) (plans []plan.Plan, err error) {
	drawn := map[uint64]bool{}
	for part := range strings.SplitSeq(seeds, ",") {
		limits := strings.SplitN(part, "-", 2)
		first, firstErr := strconv.ParseUint(limits[0], 10, 32)
		last, lastErr := strconv.ParseUint(limits[len(limits)-1], 10, 32)
		if firstErr != nil || lastErr != nil || last < first {
			return nil, fmt.Errorf("%q is neither a seed nor a range such as 1-20", part)
		}
		for seed := first; seed <= last; seed++ {
			p, err := plan.Draw(seed, options)
			if err != nil {
				return nil, err
			}
			if !drawn[seed] {
				plans, drawn[seed] = append(plans, p), true
			}
		}
	}
	return plans, nil
}
