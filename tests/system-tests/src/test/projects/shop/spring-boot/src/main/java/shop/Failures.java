package shop;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.springframework.stereotype.Component;
import org.tallyring.client.RecordFailure;

/** Hears of clicks that were not recorded. */
@Component
class Failures implements Consumer<RecordFailure> {

  final List<String> keys = new CopyOnWriteArrayList<>();

  @Override
  public void accept(RecordFailure failure) {
    keys.add(failure.increment().key());
  }
}
