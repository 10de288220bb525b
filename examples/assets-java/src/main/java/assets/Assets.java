package assets;

import org.hyperledger.fabric.contract.Context;
import org.hyperledger.fabric.contract.ContractInterface;
import org.hyperledger.fabric.contract.annotation.Contract;
import org.hyperledger.fabric.contract.annotation.Default;
import org.hyperledger.fabric.contract.annotation.Transaction;
import org.hyperledger.fabric.shim.ChaincodeException;

/** A small chaincode: assets have owners. */
@Contract(name = "assets")
@Default
public final class Assets implements ContractInterface {
    @Transaction
    public void create(Context ctx, String id, String owner) {
        if (!owner(ctx, id).isEmpty()) {
            throw new ChaincodeException("the asset " + id + " exists already");
        }
        ctx.getStub().putStringState(id, owner);
    }

    /** Returns an empty text if there is no such asset. */
    @Transaction(intent = Transaction.TYPE.EVALUATE)
    public String owner(Context ctx, String id) {
        return ctx.getStub().getStringState(id);
    }
}
